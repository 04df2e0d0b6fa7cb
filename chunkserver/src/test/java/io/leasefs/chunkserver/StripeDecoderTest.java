package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.erasure.StripeDecoder;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StripeDecoderTest {
  private static final ChunkSeal SEAL = new ChunkSeal(1, 100, 0);

  /** The master lists no source on a server that is down. Every listed one is corrupt here. */
  @ParameterizedTest
  @CsvSource({"4,CORRUPT", "3,CORRUPT", "2,UNREACHABLE"})
  void dataIsCalledCorruptOnlyIfTheAbsentMembersCouldNotHelp(int listed, ErrorCode expected) {
    VirtualTime time = new VirtualTime();
    List<Erasure.Source> sources =
        IntStream.rangeClosed(1, listed).mapToObj(StripeDecoderTest::source).toList();
    var member = new Erasure.Reconstruction(new ErasureScheme(2, 3), 0, SEAL, sources);
    var decoding = new Decoding((_, _) -> corruptServer(), time, time);

    var slice = new StripeDecoder(decoding, member, () -> false).read(0, SEAL.lengthBytes());
    time.pass(100);

    assertThat(StripeDecoder.hasCode(slice.exceptionNow(), expected)).isTrue();
  }

  private static Erasure.Source source(int index) {
    String name = "cs" + index;
    return new Erasure.Source(
        index, new ChunkHandle(index), 1, SEAL, new ServerId(name), new ServerAddress(name, 1));
  }

  private static ChunkApi corruptServer() {
    return (ChunkApi)
        Proxy.newProxyInstance(
            StripeDecoderTest.class.getClassLoader(),
            new Class<?>[] {ChunkApi.class},
            (_, _, _) ->
                CompletableFuture.failedFuture(new LeaseFsException(ErrorCode.CORRUPT, "corrupt")));
  }
}
