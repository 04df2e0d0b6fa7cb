package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.CHUNK;
import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class QuotasTest {
  private final StateClient client = StateClient.admin();

  @Test
  void fileLimitCountsDirectoriesAndMissingParents() {
    limit(-1, 2);
    exceeded(client.mkdir("/q/a/b/c", 0755));
    ok(client.put("/q/a/f", 0644, 1));
    exceeded(
        client.create("/q/g", 0644, false), client.overwrite("/q/g"), client.put("/q/g", 0644, 0));
    assertThat(client.state.quota(path("/q")).usedFiles()).isEqualTo(2);
  }

  @Test
  void changesThatAddNothingWorkAboveTheLimit() {
    ok(client.put("/q/a/f", 0644, 10), client.put("/q/g", 0644, 10));
    limit(0, 0);
    exceeded(client.put("/q/g", 0644, 11));
    assertThat(used()).isEqualTo(20);
    ok(
        client.put("/q/g", 0644, 10),
        client.rename("/q/a/f", "/q/f"),
        client.concat("/q/f", "/q/g"),
        client.overwrite("/q/f"),
        client.delete("/q/a"));
  }

  @Test
  void everyWayIntoADirectoryIsCheckedAgainstAllAncestors() {
    limit(10, -1);
    ok(client.put("/q/a/f", 0644, 6), client.setQuota("/q/a", 99, 99), client.delete("/q/a/f"));
    ok(
        client.put("/q/a/g", 0644, 6),
        client.put("/out/f", 0644, 5),
        client.put("/q/empty", 0644, 0));
    exceeded(
        client.restore("/q/a/f"),
        client.rename("/out", "/q/a/in"),
        client.concat("/q/a/g", "/out/f"),
        client.closeLate(client.stat("/q/empty").id(), 5));
    ok(client.rename("/out/f", "/q/a/g"), client.closeLate(client.stat("/q/empty").id(), 5));
    assertThat(used()).isEqualTo(10);
  }

  @Test
  void anOpenChunkCountsInFullUntilItIsSealed() {
    limit(CHUNK + 10, -1);
    ok(client.create("/q/f", 0644, true), client.create("/g", 0644, true));
    assertThat(used()).isEqualTo(CHUNK);
    exceeded(client.create("/q/g", 0644, true), client.rename("/g", "/q/g"), addChunkAfter(11));
    ok(addChunkAfter(10));
    assertThat(used()).isEqualTo(CHUNK + 10);
  }

  @Test
  void reopeningIsLimitedForWritersButNotForRepairs() {
    limit(CHUNK, -1);
    ok(client.put("/q/f", 0644, 1), client.put("/q/g", 0644, 1), client.open("/q/f"));
    exceeded(reopen("/q/f"));
    ok(reopen("/q/g"));
  }

  @Test
  void aReopenedChunkCountsItsSealedLengthAndReservesTheRest() throws IOException {
    limit(CHUNK + 10, -1);
    ok(client.put("/q/f", 0644, 6), client.open("/q/f"), reopen("/q/f"), activate("/q/f"));
    ByteArrayOutputStream checkpoint = new ByteArrayOutputStream();
    Checkpoint.write(client.state, checkpoint);
    MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray()));
    for (MetadataState state : List.of(client.state, loaded)) {
      state.invariant();
      assertThat(state.stat(path("/q/f")).lengthIncomplete()).isTrue();
      assertThat(state.stat(path("/q/f")).lengthBytes()).isEqualTo(6);
      assertThat(state.usage(path("/q")).lengthBytes()).isEqualTo(6);
      assertThat(state.quota(path("/q")).usedBytes()).isEqualTo(CHUNK);
    }
    exceeded(addChunkAfter(11));
    ok(addChunkAfter(10));
    assertThat(used()).isEqualTo(CHUNK + 10);
  }

  private String activate(String path) {
    ChunkEntry chunk = client.state.chunkAt(client.stat(path).id(), 0).orElseThrow();
    Operation.Placement place = client.places.getFirst();
    Operation.Seed seed = new Operation.Seed(place.server(), place.incarnation());
    ok(client.run(_ -> new Operation.RecoverReconfiguration(chunk.handle(), 2, seed, List.of())));
    var member = new Operation.Participant(chunk.active().members().getFirst(), 1);
    return client.run(
        _ -> new Operation.Activate(chunk.handle(), 2, place.session(), List.of(member), 3, 1));
  }

  private String reopen(String path) {
    ChunkHandle chunk = client.state.chunkAt(client.stat(path).id(), 0).orElseThrow().handle();
    return client.run(_ ->
        new Operation.BeginReconfiguration(
            chunk, 2, Operation.ReconfigurationReason.OVERWRITE, false, false, Optional.empty()));
  }

  private String addChunkAfter(int length) {
    return client.run(call ->
        new Operation.AddChunk(
            call,
            client.stat("/q/f").id(),
            0,
            Optional.of(new ChunkSeal(4, length, 0)),
            client.places,
            0,
            0));
  }

  private void limit(long bytes, long files) {
    ok(client.mkdir("/q", 0755), client.setQuota("/q", bytes, files));
  }

  private long used() {
    return client.state.quota(path("/q")).usedBytes();
  }

  private static void exceeded(String... results) {
    assertThat(results).containsOnly("QUOTA_EXCEEDED");
  }
}
