package io.leasefs.client.token;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.MemoryShare;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Range;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ChunkTokens.Token;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class TokenRenewalTest {
  private static final long TTL = 100;

  private final List<CompletableFuture<Token>> fetches = new ArrayList<>();
  private final List<String> sent = new ArrayList<>();
  private final List<FrameAnswer> answers = new ArrayList<>();
  private Consumer<NamedAnswer> fromServer = answer -> {};
  private long now;
  private final TokenCache cache =
      new TokenCache(
          request -> {
            CompletableFuture<Token> fetch = new CompletableFuture<>();
            fetches.add(fetch);
            return fetch;
          },
          () -> now,
          MemoryShare.FULL);
  private final FrameStream stream =
      new TokenFrameStream(server(), cache, named -> answers.add(named.answer()), reason -> {});

  @Test
  void framesWaitInOrderWithoutDelayingOtherChunks() {
    send(1, 1);
    send(1, 2);
    send(2, 3);
    grant(1, "b");
    grant(0, "a");
    send(1, 4);
    assertThat(sent).containsExactly("b3", "a1", "a2", "a4");
    assertThat(fetches).hasSize(2);
  }

  @Test
  void framesDoNotWaitForARenewalUntilTheTokenExpires() {
    send(1, 1);
    grant(0, "a");
    now = TTL / 2;
    send(1, 2);
    fail(1, ErrorCode.UNREACHABLE);
    send(1, 3);
    now = TTL;
    send(1, 4);
    grant(2, "b");
    assertThat(sent).containsExactly("a1", "a2", "a3", "b4");
  }

  @Test
  void aStaleTokenIsReplaced() {
    send(1, 1);
    grant(0, "a");
    FrameAnswer stale =
        new FrameAnswer.Refused(ErrorCode.BUSY, String.valueOf(ChunkTokens.stale().getMessage()));
    fromServer.accept(new NamedAnswer(new ChunkHandle(1), 1, 1, stale));
    send(1, 1);
    grant(1, "b");
    assertThat(answers).containsExactly(stale);
    assertThat(sent).containsExactly("a1", "b1");
  }

  @Test
  void onlyAFinalErrorOfTheMasterFailsAWrite() {
    send(1, 1);
    fail(0, ErrorCode.OUTCOME_UNKNOWN);
    send(1, 1);
    fail(1, ErrorCode.PERMISSION);
    assertThat(answers)
        .containsExactly(
            new FrameAnswer.Refused(ErrorCode.BUSY, "no"),
            new FrameAnswer.Refused(ErrorCode.PERMISSION, "no"));
    assertThat(sent).isEmpty();
  }

  @Test
  void waitingFramesAndCachedTokensAreBounded() {
    for (long bytes = 0; bytes < TokenFrameStream.MAX_WAITING_BYTES; bytes += Frame.MAX_PAYLOAD) {
      send(1, ByteBuffer.allocate(Frame.MAX_PAYLOAD));
    }
    assertThat(answers).hasSize(1);
    grant(0, "a");
    for (int chunk = 2; chunk < 2 + TokenCache.MAX_ENTRIES; chunk++) {
      send(chunk, 1);
    }
    assertThat(cache.get(new Request(Access.WRITE, new ChunkHandle(1), 1))).isNotDone();
  }

  @Test
  void oneTokenServesAWholeReservation() {
    assertThat(cache.get(new Request(Access.STORE, new ChunkHandle(1)))).isNotDone();
    grant(0, "a");
    assertThat(cache.get(new Request(Access.STORE, new ChunkHandle(16)))).isCompleted();
    assertThat(cache.get(new Request(Access.STORE, new ChunkHandle(17)))).isNotDone();
  }

  private void grant(int fetch, String text) {
    fetches.get(fetch).complete(new Token(text, new Range(new ChunkHandle(1), 16), TTL));
  }

  private void fail(int fetch, ErrorCode code) {
    fetches.get(fetch).completeExceptionally(new LeaseFsException(code, "no"));
  }

  private void send(long chunk, int content) {
    byte[] payload = {(byte) content};
    send(chunk, ByteBuffer.wrap(payload));
    payload[0] = -1; // A sender may reuse its buffer.
  }

  private void send(long chunk, ByteBuffer payload) {
    stream.send(
        new Frame(
            new FileId(1),
            new ChunkHandle(chunk),
            1,
            0,
            new SessionId(1),
            1,
            1,
            0,
            MutationKind.APPEND,
            0,
            false,
            Checksums.NONE,
            payload,
            Optional.empty()));
  }

  @SuppressWarnings("unchecked") // the first argument of mutate
  private ChunkApi server() {
    return fake(
        ChunkApi.class,
        mutate -> {
          fromServer = (Consumer<NamedAnswer>) mutate[0];
          return fake(
              FrameStream.class,
              send -> sent.add((String) send[1] + ((Frame) send[0]).payload().get(0)));
        });
  }

  private static <T> T fake(Class<T> api, Function<Object[], Object> call) {
    return api.cast(
        Proxy.newProxyInstance(
            api.getClassLoader(),
            new Class<?>[] {api},
            (proxy, method, arguments) -> call.apply(arguments)));
  }
}
