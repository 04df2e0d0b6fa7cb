package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.Attributes;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A change that was applied succeeds, whatever happens to its file before the reply or a retry. */
class AppliedChangeTest {
  private static final FilePath SOURCE = FilePath.parse("/source");
  private static final FilePath NEXT = FilePath.parse("/next");

  private final World world = World.with("cs1", "cs2", "cs3");
  private final MasterApi client = world.client;
  private long otherSequence;

  @BeforeEach
  void createSource() {
    world.writeSmallFiles(List.of(SOURCE.text()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "create",
        "close",
        "put",
        "mkdir",
        "rename",
        "move",
        "concat",
        "restore",
        "setAttributes",
        "setOwner"
      })
  void replyAndRetryGiveTheStatusAtTheTimeOfTheChange(String name) throws IOException {
    Function<RequestId, CompletableFuture<FileStatus>> change = prepare(name);
    RequestId id = world.request();
    world.log.loseQuorum();
    CompletableFuture<FileStatus> reply = change.apply(id);
    world.settle();
    world.log.regainQuorum();
    FileStatus applied = asStored(world.state.stat(NEXT));
    purge(applied.id());

    assertThat(world.get(reply)).isEqualTo(applied);
    assertThat(world.get(change.apply(id))).isEqualTo(applied);

    var checkpoint = new ByteArrayOutputStream();
    Checkpoint.write(world.state, checkpoint);
    assertThat(Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray())).result(id))
        .isPresent()
        .isEqualTo(world.state.result(id));
  }

  @Test
  void leaseEndsIfAConcatMovesTheChunkBeforeTheLeaderHandlesItsSeal() {
    world.writeSmallFiles(List.of("/all"));
    OpenFile open = world.get(client.create(world.request(), newFile(true), Locality.UNKNOWN));
    world.pass(World.SECOND);
    ChunkHandle chunk = open.last().orElseThrow().handle();
    var primary = world.server(world.chunk(chunk).active().primary().orElseThrow().name());
    assertThat(primary.held).containsKey(chunk);

    world.log.loseQuorum();
    var sealed = Optional.of(new SealedChunk(chunk, new ChunkSeal(1, 100, 5)));
    var closed =
        client.close(
            world.request(),
            open.status().id(),
            open.openNumber(),
            sealed,
            Optional.empty(),
            false);
    world.settle();
    var joined = client.concat(world.request(), FilePath.parse("/all"), List.of(NEXT, SOURCE));
    world.settle();
    world.log.regainQuorum();
    world.get(closed);
    assertThat(world.get(joined).lengthBytes()).isEqualTo(102);

    world.pass(2 * World.SECOND);
    assertThat(primary.held).doesNotContainKey(chunk);
  }

  @Test
  void createOfAFileThatWasFencedMeanwhileSucceedsButCannotWrite() {
    RequestId id = world.request();
    OpenFile first = world.get(client.create(id, newFile(true), Locality.UNKNOWN));
    world.log.follow(new Operation.OpenForWrite(otherClient(), NEXT, 5, 0, Optional.empty()));

    OpenFile retried = world.get(client.create(id, newFile(true), Locality.UNKNOWN));

    assertThat(retried.status()).isEqualTo(asStored(first.status()));
    assertThat(retried.last()).isEmpty();
    assertThat(
            world.refusal(
                client.addChunk(
                    world.request(),
                    first.status().id(),
                    -1,
                    Optional.empty(),
                    0,
                    Locality.UNKNOWN)))
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void retryIsNotRefusedForGoodWhileTheFirstAttemptIsBeingLogged() {
    OpenFile open = world.get(client.create(world.request(), newFile(true), Locality.UNKNOWN));
    RequestId id = world.request();
    Supplier<CompletableFuture<FileStatus>> close =
        () ->
            client.close(
                id,
                open.status().id(),
                open.openNumber(),
                Optional.empty(),
                Optional.empty(),
                false);
    world.log.loseQuorum();
    CompletableFuture<FileStatus> first = close.get();
    world.settle();
    world.log.follow(
        new Operation.ChangePath(otherClient(), NEXT, new PathChange.Delete(true, true, false), 0));
    CompletableFuture<FileStatus> retry = close.get();
    world.settle();
    world.log.regainQuorum();

    FileStatus closed = world.get(first);
    assertThat(world.refusal(retry)).isEqualTo(ErrorCode.BUSY);
    assertThat(world.get(close.get())).isEqualTo(closed);
  }

  /** Returns a change whose result is at {@link #NEXT}. */
  private Function<RequestId, CompletableFuture<FileStatus>> prepare(String name) {
    if (List.of("concat", "restore", "setAttributes", "setOwner").contains(name)) {
      world.writeSmallFiles(List.of(NEXT.text()));
    }
    return switch (name) {
      case "create" ->
          id -> client.create(id, newFile(false), Locality.UNKNOWN).thenApply(OpenFile::status);
      case "close" -> {
        OpenFile open = world.get(client.create(world.request(), newFile(false), Locality.UNKNOWN));
        yield id ->
            client.close(
                id,
                open.status().id(),
                open.openNumber(),
                Optional.empty(),
                Optional.empty(),
                true);
      }
      case "put" -> this::put;
      case "mkdir" -> id -> client.mkdir(id, NEXT, false, 0750);
      case "rename" -> id -> client.rename(id, SOURCE, NEXT, false);
      case "move" -> id -> client.move(id, SOURCE, NEXT, RenameMode.OVERWRITE);
      case "concat" -> id -> client.concat(id, NEXT, List.of(SOURCE));
      case "restore" -> {
        world.get(client.delete(world.request(), NEXT, false, false));
        yield id -> client.restore(id, NEXT);
      }
      case "setAttributes" ->
          id ->
              client.setAttributes(
                  id, NEXT, new Attributes(Optional.of(2), Optional.of(0600), Optional.of(7L)));
      case "setOwner" ->
          id -> client.setOwner(id, NEXT, Optional.of("alice"), Optional.of("staff"));
      default -> throw new IllegalArgumentException(name);
    };
  }

  private CompletableFuture<FileStatus> put(RequestId id) {
    var file = new SmallFiles.Create(NEXT, true, 3, 0, Durability.SYNCED, 0644);
    var put =
        new SmallFiles.Put(file, Optional.empty(), false, Optional.empty(), PublishOptions.NONE);
    return client
        .writeFiles(id, new SmallFiles.Batch(List.of(put), List.of(), false))
        .thenApply(result -> ((SmallFiles.Succeeded) result.outcomes().getFirst()).status());
  }

  private static MasterApi.CreateFile newFile(boolean withChunk) {
    return new MasterApi.CreateFile(
        NEXT, true, 3, 0, Durability.REPLICATED, 0644, withChunk, Optional.empty());
  }

  private void purge(FileId file) {
    world.log.follow(
        new Operation.ChangePath(otherClient(), NEXT, new PathChange.Delete(true, true, false), 0));
    world.log.follow(new Operation.PurgeFiles(List.of(file)));
    assertThat(world.state.stat(file)).isEmpty();
  }

  private Operation.ClientCall otherClient() {
    otherSequence++;
    return new Operation.ClientCall(
        new RequestId(new ClientId(9, 9), otherSequence, otherSequence, 0),
        60 * World.SECOND,
        world.log.role().term(),
        Optional.empty(),
        false,
        false);
  }

  private static FileStatus asStored(FileStatus status) {
    return status.withDetails(status.details().forReplyToChange());
  }
}
