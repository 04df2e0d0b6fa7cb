package io.leasefs.simulator.workload;

import static io.leasefs.simulator.runtime.SplitMixRandom.randomBytes;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.simulator.rules.StripeRules;
import io.leasefs.simulator.runtime.SplitMixRandom;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Sets, changes and removes an erasure coding policy for the whole tree, so that the other
 * workloads' files are coded whenever they are closed. It also adds, reads and deletes files that
 * never change.
 */
public final class ErasureWorkload extends SteppedWorkload {
  public static final int MIN_SERVERS = 4;
  private static final int STEPS = 40;
  private static final int FIRST_FILES = 8;
  private static final FilePath ROOT = new FilePath("/cold");

  private final List<FilePath> files = new ArrayList<>();

  public ErasureWorkload(ClientStack client, Random random) {
    super(StripeRules.NAME, client, random, STEPS, Set.of());
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return CompletableFuture.allOf(
        setPolicy(),
        CompletableFuture.allOf(
            Stream.generate(this::put).limit(FIRST_FILES).toArray(CompletableFuture<?>[]::new)));
  }

  @Override
  protected CompletableFuture<?> step() {
    return switch (files.isEmpty() ? 0 : random.nextInt(24)) {
      case 0, 1, 2, 3 -> put();
      case 4, 5, 6 -> client.deleteTree(files.remove(random.nextInt(files.size())));
      case 7 -> random.nextInt(3) == 0 ? send(Optional.empty()) : setPolicy();
      default -> read(pick(files));
    };
  }

  @Override
  protected CompletableFuture<?> end() {
    return Futures.forAll(files, this::read);
  }

  private CompletableFuture<?> setPolicy() {
    int width = random.nextInt(MIN_SERVERS, client.swarm.chunkServers() + 1);
    int parity = width > MIN_SERVERS && random.nextInt(4) == 0 ? 3 : 2;
    return send(Optional.of(new ErasurePolicy(new ErasureScheme(width - parity, parity), 0, 1)));
  }

  /** The master refuses a scheme that needs a draining server. */
  private CompletableFuture<?> send(Optional<ErasurePolicy> policy) {
    return Futures.ignoreErrors(
        client.setErasurePolicy(FilePath.ROOT, policy), ErrorCode.INVALID_ARGUMENT);
  }

  private CompletableFuture<?> put() {
    FilePath path = ROOT.child(newName());
    return client
        .mkdirs(ROOT)
        .thenCompose(_ ->
            smallFiles.put(
                client.smallFile(path),
                content(path),
                false,
                Optional.empty(),
                PublishOptions.NONE))
        .thenRun(() -> files.add(path));
  }

  private CompletableFuture<?> read(FilePath path) {
    return AsyncReader.open(path, client.source, client.safeReadMode())
        .thenCompose(ClientStack::readAll)
        .thenAccept(found -> {
          if (!found.equals(content(path))) {
            client.violated(StripeRules.NAME, path + " has wrong content");
          }
        });
  }

  private static ByteBuffer content(FilePath path) {
    Random bytes = new SplitMixRandom(Long.parseLong(path.name()));
    return randomBytes(bytes, bytes.nextInt(1_000, 3_000));
  }
}
