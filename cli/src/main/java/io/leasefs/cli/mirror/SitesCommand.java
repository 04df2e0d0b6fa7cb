package io.leasefs.cli.mirror;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Settings;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.mirror.Mirror;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import io.leasefs.mirror.tree.ClientFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A command whose directories may be in different clusters. Each gets a client of its own. */
abstract class SitesCommand extends BaseCommand {
  /** Further events are dropped while the output is blocked, so that the mirror continues. */
  private static final int MAX_UNPRINTED = 1024;

  private static final long STOP_SECONDS = 3;

  private final List<LeaseFs> clients = new ArrayList<>();
  private final BlockingQueue<MirrorEvent> events = new LinkedBlockingQueue<>(MAX_UNPRINTED);
  private final List<String> locations = new ArrayList<>();
  private boolean namesContext;

  /** Does the work and returns the exit code. */
  abstract int runOnSites() throws Exception;

  @Override
  protected final int run() throws Exception {
    try {
      return runOnSites();
    } finally {
      // Does not wait for a cluster that is down. A mirror has closed the files that it finished,
      // and the next round repeats the other writes.
      clients.forEach(BaseCommand::abandon);
    }
  }

  @Override
  protected boolean handlesSignals() {
    return true;
  }

  /** The usual hints are about the current cluster, which need not be the one that failed. */
  @Override
  protected final LeaseFsException withClusterHint(LeaseFsException failure) {
    if (!namesContext) {
      return super.withClusterHint(failure);
    }
    if (MasterRouter.isUnanswered(failure)) {
      return failure.hinting(
          String.join(", and ", locations)
              + "; check that the masters are running, or pass a longer --timeout");
    }
    return failure.reason() == ErrorReason.NO_SUCH_PATH && failure.hint() == null
        ? failure.hinting("check the path with 'leasefs --context NAME ls DIR'")
        : failure;
  }

  /** Parses {@code /PATH} or {@code CONTEXT:/PATH}, and creates a client of that cluster. */
  final Site site(String typed) {
    int colon = typed.startsWith("/") ? -1 : typed.indexOf(":/");
    if ((colon <= 0 && !typed.startsWith("/")) || typed.startsWith("leasefs://")) {
      throw invalid(
          "'" + typed + "' is neither /PATH nor CONTEXT:/PATH",
          "write dr:/data for /data in the context dr; 'leasefs context ls' lists the contexts");
    }
    FilePath directory = FilePath.parse(typed.substring(colon + 1));
    Settings cluster = colon < 0 ? settings() : settings().ofContext(typed.substring(0, colon));
    LeaseFs client =
        LeaseFs.connect(
            cluster.commandConfig().withShortLived(false), cluster.masterWait(this::note));
    clients.add(client);
    exitOn(
        InternalAccess.unusable(client)
            .thenApply(why -> why.saying(typed + ": " + why.getMessage())));
    List<String> masters = cluster.masters().stream().map(ServerAddress::toString).toList();
    locations.add(typed + " is at " + String.join(",", masters));
    namesContext |= colon > 0;
    return new Site(typed, ClientFiles.of(client), directory);
  }

  /** Such as "3 files", for a question. */
  static String countFiles(Site site) throws InterruptedException, ExecutionException {
    return Quantities.count(site.countFiles().get(), "file", "files");
  }

  /** Runs a procedure without a time limit, and prints its events on this thread. */
  final <T> T perform(MirrorOptions options, Function<Mirror, CompletableFuture<T>> procedure)
      throws InterruptedException {
    Mirror mirror = new Mirror(options, this::enqueue);
    CompletableFuture<T> result = procedure.apply(mirror);
    try {
      while (!result.isDone() || !events.isEmpty()) {
        MirrorEvent event = events.poll(100, TimeUnit.MILLISECONDS);
        if (event != null) {
          print(event);
        }
      }
      return result.join();
    } finally {
      mirror.stop();
      boolean _ =
          result
              .handle((_, _) -> true)
              .completeOnTimeout(false, STOP_SECONDS, TimeUnit.SECONDS)
              .join();
    }
  }

  private void enqueue(MirrorEvent event) {
    boolean _ = events.offer(event);
  }

  /** Shows an event as progress, on standard error. */
  void print(MirrorEvent event) {
    if (EventLines.isNotable(event) || verbose()) {
      note(EventLines.text(event));
    }
  }
}
