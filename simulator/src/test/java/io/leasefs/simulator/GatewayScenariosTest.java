package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.ChunkNode;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The changes that only the S3 gateway makes, with three masters and six chunkservers. */
class GatewayScenariosTest {
  private static final FilePath BUCKET = new FilePath("/bucket");
  private static final int SMALLEST = SmallFiles.MAX_FILE_BYTES + 1;

  private final Map<FilePath, ByteBuffer> files = new LinkedHashMap<>();
  private Script script;
  private PlainClient client;
  private Random random;

  @AfterEach
  void stop() {
    script.close();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void largePutsSurviveACrashAFailoverAndAPowerCut(long seed) {
    start(seed);
    List<CompletableFuture<FileStatus>> puts =
        IntStream.of(SMALLEST, 100, SmallFiles.MAX_PUT_BYTES, random.nextInt(SMALLEST, 600_000))
            .mapToObj(this::putInNewDirectory)
            .toList();
    script.pass(random.nextLong(10 * MILLI));
    script.world.kill(nodes().get(random.nextInt(nodes().size())).host());
    script.until(10 * SECOND, "a put is logged", () -> !script.chunks().isEmpty());
    assertThat(puts).anyMatch(put -> !put.isDone());
    script.world.kill(script.world.masters().leader());
    puts.forEach(this::await);

    script.world.power().cutAll(() -> 0);
    script.heal();

    readAll();
    script.atRest();
  }

  @Test
  void largePutsAreRepairedEditedAndErasureCoded() {
    start(4);
    await(putInNewDirectory(SMALLEST));
    List<ChunkNode> holders =
        script.chunk().active().members().stream()
            .map(member -> script.world.chunkServers().node(member.server()))
            .toList();
    script.world.kill(holders.getFirst().host());
    script.world.masters().drain(holders.getFirst(), false);
    script.until(
        60 * SECOND,
        "a new replica",
        () ->
            script.chunk().active().members().stream()
                .anyMatch(it -> !holders.contains(script.world.chunkServers().node(it.server()))));
    holders.subList(1, 3).forEach(node -> script.world.kill(node.host()));
    readAll();
    script.heal();
    script.world.masters().drain(holders.getFirst(), true);
    script.pass(2 * SECOND);

    FilePath edited = await(putInNewDirectory(SMALLEST)).path();
    await(client.editAsMount(edited, open -> open.write(Descriptor.APPEND, bytes(7))));
    await(client.editAsMount(edited, open -> open.write(5, bytes(9))));
    ByteBuffer expected = ByteBuffer.allocate(SMALLEST + 1).put(files.get(edited)).put(bytes(7));
    files.put(edited, expected.put(5, (byte) 9).flip());
    IntStream.range(0, 7).forEach(_ -> await(putInNewDirectory(SMALLEST)));
    var policy = new ErasurePolicy(ErasureScheme.parse("rs-3-2"), 0);
    await(client.setErasurePolicy(BUCKET, Optional.of(policy)));
    script.until(60 * SECOND, "all puts have one replica", this::allAreCoded);
    var holder = script.chunks().getFirst().active().members().getFirst().server();
    script.world.kill(script.world.chunkServers().node(holder).host());
    readAll();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aPutNeverUndoesAConcurrentChmodOfTheFileThatItReplaces(long seed) {
    start(seed);
    FilePath key = BUCKET.child("key");
    var usual = List.of(new PathChange.RequirePermissions(0644, Acl.NONE, true).at(key));
    await(client.putAfter(usual, key, bytes(1)));

    CompletableFuture<FileStatus> racing = client.putAfter(usual, key, bytes(2));
    script.pass(random.nextLong(10 * MILLI));
    var chmod = new PathChange.SetAttributes(Optional.empty(), Optional.of(0600), Optional.empty());
    CompletableFuture<?> closing = client.change(key, chmod);
    script.pass(random.nextLong(3 * MILLI));
    script.world.kill(script.world.masters().leader());
    await(closing);
    script.until(30 * SECOND, "the put ends", racing::isDone);

    assertThat(refusal(client.putAfter(usual, key, bytes(3))))
        .isEqualTo(ErrorReason.CONDITION_FAILED);
    assertThat(await(client.stat(key)).mode()).isEqualTo(0600);
    assertThat(await(client.read(key))).isEqualTo(bytes(racing.isCompletedExceptionally() ? 1 : 2));
    script.heal();
    script.atRest();
  }

  @Test
  void theLocksOfADirectoryOutlastARestartOfAllMastersAndThenEnd() {
    start(5);
    var enabled = Optional.of(Versioning.State.ENABLED);
    await(client.change(BUCKET, new PathChange.SetVersioning(enabled, true, Optional.empty())));
    FilePath above = BUCKET.child("above");
    FilePath folder = above.child("folder");
    var id = Optional.of(VersionId.of(await(client.mkdirs(folder)).id()));
    long now = await(client.stat(folder)).createdMillis();
    var retention = new Retention(RetentionMode.COMPLIANCE, Instant.ofEpochMilli(now + 10_000));
    await(
        client.change(folder, new PathChange.SetRetention(id, Optional.of(retention), now, false)));

    script.world.kill(script.world.masters().leader());
    assertThat(refusal(client.deleteTree(above))).isEqualTo(ErrorReason.OBJECT_LOCKED);
    await(client.change(folder, new PathChange.SetLegalHold(id, true)));
    script.world.masters().hosts().forEach(script.world::kill);
    script.heal();
    script.pass(25 * SECOND);
    assertThat(refusal(client.deleteTree(folder))).isEqualTo(ErrorReason.OBJECT_LOCKED);

    await(client.change(folder, new PathChange.SetLegalHold(id, false)));
    assertThat(await(client.stat(folder)).objectLock().holdReleased()).isTrue();
    await(client.deleteTree(above));
    script.atRest();
  }

  private void start(long seed) {
    script = Script.withThreeMasters(seed, 6);
    client = new PlainClient(script.world, script.clientHost(1).begin());
    random = script.loop.random();
    await(client.mkdirs(BUCKET));
  }

  /** The content ends with pages of zeros, which a data file does not store. */
  private CompletableFuture<FileStatus> putInNewDirectory(int length) {
    byte[] content = new byte[length];
    new Random(files.size()).nextBytes(content);
    Arrays.fill(content, length * 3 / 4, length, (byte) 0);
    FilePath path = BUCKET.child("d" + files.size()).child("key");
    files.put(path, ByteBuffer.wrap(content));
    return client.putAfter(
        List.of(
            new PathChange.RequirePermissions(0755, Acl.NONE).at(BUCKET),
            new PathChange.Mkdir(false, 0755).at(path.parent())),
        path,
        ByteBuffer.wrap(content));
  }

  private boolean allAreCoded() {
    return script.chunks().stream().allMatch(chunk -> chunk.active().members().size() == 1);
  }

  private void readAll() {
    files.forEach(
        (path, content) -> assertThat(await(client.read(path))).as("%s", path).isEqualTo(content));
  }

  private List<ChunkNode> nodes() {
    return script.world.chunkServers().nodes();
  }

  private static ByteBuffer bytes(int value) {
    return ByteBuffer.wrap(new byte[] {(byte) value});
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(60 * SECOND, "the call ends", call::isDone);
    return call.join();
  }

  private ErrorReason refusal(CompletableFuture<?> call) {
    script.until(60 * SECOND, "the call ends", call::isDone);
    return Futures.failureOf(call.exceptionNow()).reason();
  }
}
