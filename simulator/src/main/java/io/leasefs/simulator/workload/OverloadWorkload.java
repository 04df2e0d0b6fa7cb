package io.leasefs.simulator.workload;

import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** Starts more transfers at once than the links and disks can carry. */
public final class OverloadWorkload {
  /** What one application does. */
  public enum Job {
    STREAM,
    /** Another client reads each frame as soon as it is acknowledged. */
    FOLLOWED_STREAM,
    RECORDS,
    OVERWRITES,
    SMALL_FILES,
    SEALED_READS
  }

  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;
  private static final int FILE_BYTES = 2 * MIB;
  private static final FilePath SEALED = FilePath.parse("/cold/sealed");
  private static final FilePath EDITED = FilePath.parse("/edited");
  private static final FilePath RECORDS = FilePath.parse("/records");

  private final List<BulkClient> clients = new ArrayList<>();
  private final Random random;
  private int files;

  public OverloadWorkload(SimulatedWorld world, Random random) {
    this.random = random;
    for (Host host : world.clientHosts()) {
      ClientStack stack = new ClientStack(world, host.begin());
      clients.add(new BulkClient(stack, world.checks().load));
    }
  }

  /** Draws the jobs of a run from a few kinds, so that some runs have many of the same. */
  public static List<Job> drawJobs(Random random) {
    List<Job> kinds =
        random
            .ints(random.nextInt(1, 7), 0, Job.values().length)
            .mapToObj(i -> Job.values()[i])
            .toList();
    return random.ints(random.nextInt(6, 17), 0, kinds.size()).mapToObj(kinds::get).toList();
  }

  public long acknowledged() {
    return clients.stream().mapToLong(BulkClient::acknowledged).sum();
  }

  /** Creates the files that jobs share. */
  public CompletableFuture<?> prepare() {
    BulkClient client = clients.getFirst();
    return client
        .writeFile(SEALED, FILE_BYTES, MIB, MIB)
        .thenCompose(_ -> client.writeFile(EDITED, MIB, MIB, MIB))
        .thenCompose(_ -> client.writeFile(RECORDS, 0, BulkClient.MAX_FILE_BYTES, MIB));
  }

  /** Writes and reads one chunk. On equal hosts, its time does not depend on the placement. */
  public CompletableFuture<?> benchmark() {
    BulkClient client = clients.getFirst();
    FilePath path = newPath();
    return client
        .writeFile(path, FILE_BYTES, BulkClient.MAX_FILE_BYTES, 128 * KIB)
        .thenCompose(_ -> client.read(path, 0, FILE_BYTES));
  }

  /** Has the file that {@link Job#SEALED_READS} reads erasure coded. */
  public CompletableFuture<?> convert() {
    var policy = Optional.of(new ErasurePolicy(new ErasureScheme(2, 2), 0, 1));
    return anyClient().stack.setErasurePolicy(SEALED.parent(), policy);
  }

  public CompletableFuture<?> start(Job job) {
    BulkClient client = anyClient();
    return switch (job) {
      case STREAM ->
          client.writeFile(newPath(), MIB * random.nextInt(1, 5), chunkBytes(), frameBytes());
      case FOLLOWED_STREAM -> followedStream(client, anyClient());
      case RECORDS -> client.appendRecords(RECORDS, 24, random.nextInt(KIB, 48 * KIB));
      case OVERWRITES -> overwrites(client);
      case SMALL_FILES -> BulkClient.repeat(12, 12, _ -> smallFile(client));
      case SEALED_READS -> BulkClient.repeat(4, 2, i -> client.read(SEALED, i % 2 * MIB, MIB));
    };
  }

  private CompletableFuture<?> followedStream(BulkClient writer, BulkClient reader) {
    FilePath path = newPath();
    int frameBytes = frameBytes();
    return writer
        .create(path, chunkBytes())
        .thenCompose(file ->
            writer.stream(file, FILE_BYTES, frameBytes, at -> reader.read(path, at, frameBytes)));
  }

  private CompletableFuture<?> overwrites(BulkClient client) {
    int bytes = frameBytes();
    return client
        .overwrite(EDITED, MIB / bytes, bytes)
        .thenCompose(_ -> client.read(EDITED, 0, bytes));
  }

  private CompletableFuture<?> smallFile(BulkClient client) {
    FilePath path = newPath();
    int bytes = random.nextInt(KIB, 256 * KIB);
    return client.put(path, bytes).thenCompose(_ -> anyClient().read(path, 0, bytes));
  }

  private int chunkBytes() {
    return random.nextBoolean() ? MIB : BulkClient.MAX_FILE_BYTES;
  }

  private int frameBytes() {
    return random.nextBoolean() ? MIB : MIB >> random.nextInt(1, 4);
  }

  private BulkClient anyClient() {
    return clients.get(random.nextInt(clients.size()));
  }

  private FilePath newPath() {
    return FilePath.parse("/file-" + ++files);
  }
}
