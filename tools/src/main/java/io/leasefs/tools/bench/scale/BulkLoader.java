package io.leasefs.tools.bench.scale;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.term.ControlSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.IntFunction;

/**
 * Fills a cluster by applying log entries directly, which is several times faster than requests. No
 * simulated time passes. The leader does not notice, so it has to be replaced afterwards.
 */
final class BulkLoader {
  private static final int FILES_PER_DIRECTORY = 1000;

  private final InMemoryGroup group;
  private final List<SyntheticServer> servers;
  private final Map<ServerId, ServerEntry> entries = new HashMap<>();
  private final ClientId client;
  private final long wallMillis;
  private final SplittableRandom random = new SplittableRandom(1);
  private long sequence;

  BulkLoader(InMemoryGroup group, List<SyntheticServer> servers, ClientId client, long wallMillis) {
    this.group = group;
    this.servers = servers;
    this.client = client;
    this.wallMillis = wallMillis;
    group.state().read(StateView::servers).forEach(entry -> entries.put(entry.server(), entry));
  }

  /** Names the files of a tree with a thousand in each directory. */
  static IntFunction<FilePath> tree(String root) {
    return i -> new FilePath(root + "/d" + i / FILES_PER_DIRECTORY + "/file-" + i);
  }

  void emptyFiles(int count, IntFunction<FilePath> paths) {
    for (int first = 0; first < count; first += SmallFiles.MAX_BATCH) {
      List<SmallFiles.Change> files = new ArrayList<>();
      for (int i = first; i < Math.min(count, first + SmallFiles.MAX_BATCH); i++) {
        files.add(ChunkRange.put(paths.apply(i), Optional.empty()));
      }
      write(new SmallFiles.Batch(files, List.of(), false));
    }
  }

  /** Adds files of one small chunk each. The files of a batch share their servers. */
  void smallFiles(int count, IntFunction<FilePath> paths) {
    for (int done = 0; done < count; done += SmallFiles.MAX_BATCH) {
      int first = done;
      int size = Math.min(SmallFiles.MAX_BATCH, count - done);
      int disk = random.nextInt();
      List<SyntheticServer> holders = choose(servers);
      var reserved =
          (OperationResult.Reserved)
              apply(new Operation.ReserveChunks(call(), size, place(holders, disk)));
      var range =
          new ChunkRange(
              reserved.firstChunk(), reserved.firstFile(), size, ChunkRange.SMALL_BYTES, disk);
      holders.forEach(server -> server.store().add(range));
      write(range.asFiles(i -> paths.apply(first + i)));
    }
  }

  /**
   * Adds full chunks, in files of a thousand. Each has a replica on one of {@code firstHolders}.
   */
  void largeFiles(String directory, int chunks, List<SyntheticServer> firstHolders) {
    for (int done = 0; done < chunks; done += 1000) {
      largeFile(directory + "/" + done, Math.min(1000, chunks - done), firstHolders);
    }
  }

  void largeFile(String path, int chunks, List<SyntheticServer> firstHolders) {
    var opened =
        (OperationResult.Opened)
            apply(
                new Operation.CreateFile(
                    call(),
                    new FilePath(path),
                    true,
                    ChunkRange.REPLICATION,
                    ChunkRange.CHUNK_BYTES,
                    Durability.REPLICATED,
                    0644,
                    Optional.empty(),
                    List.of(),
                    wallMillis,
                    group.term()));
    Optional<SealedChunk> last = Optional.empty();
    for (int index = 0; index < chunks; index++) {
      int disk = random.nextInt();
      List<SyntheticServer> holders = choose(firstHolders);
      var added =
          (OperationResult.Added)
              apply(
                  new Operation.AddChunk(
                      call(),
                      opened.file(),
                      index - 1,
                      last.map(SealedChunk::seal),
                      place(holders, disk),
                      wallMillis,
                      0));
      var range =
          new ChunkRange(
              added.chunk().value(), opened.file().value(), 1, ChunkRange.CHUNK_BYTES, disk);
      holders.forEach(server -> server.store().add(range));
      last =
          Optional.of(
              new SealedChunk(
                  added.chunk(), ChunkRange.seal(added.chunk(), ChunkRange.CHUNK_BYTES)));
    }
    apply(
        new Operation.CloseFile(
            call(),
            opened.file(),
            opened.openNumber(),
            last,
            Optional.empty(),
            false,
            wallMillis,
            Optional.empty()));
  }

  /** Ends the loader's session. */
  void finish() {
    write(new SmallFiles.Batch(List.of(), List.of(), true));
  }

  /** Random servers on different racks. */
  private List<SyntheticServer> choose(List<SyntheticServer> firstHolders) {
    List<SyntheticServer> chosen = new ArrayList<>();
    List<String> racks = new ArrayList<>();
    while (chosen.size() < ChunkRange.REPLICATION) {
      List<SyntheticServer> candidates = chosen.isEmpty() ? firstHolders : servers;
      SyntheticServer server = candidates.get(random.nextInt(candidates.size()));
      if (!racks.contains(server.rack())) {
        racks.add(server.rack());
        chosen.add(server);
      }
    }
    return chosen;
  }

  private List<Placement> place(List<SyntheticServer> holders, int disk) {
    List<Placement> placements = new ArrayList<>();
    for (SyntheticServer server : holders) {
      ServerEntry entry = requireNonNull(entries.get(server.id()));
      placements.add(
          new Placement(
              server.id(),
              server.store().disk(disk),
              entry.incarnation(),
              entry.session().orElseThrow()));
    }
    return placements;
  }

  private void write(SmallFiles.Batch batch) {
    var written =
        (OperationResult.FilesWritten)
            apply(new Operation.WriteFiles(call(), batch, "", wallMillis, group.term()));
    written.results().forEach(OperationResult::valueOrThrow);
  }

  private Operation.ClientCall call() {
    sequence++;
    return new Operation.ClientCall(
        new RequestId(client, sequence, sequence, group.state().read(StateView::newestForgetting)),
        ControlSettings.CLIENT_TTL_NANOS,
        group.term());
  }

  private OperationResult.Value apply(Operation operation) {
    return group.apply(operation).result().valueOrThrow();
  }
}
