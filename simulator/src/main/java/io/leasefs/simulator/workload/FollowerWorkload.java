package io.leasefs.simulator.workload;

import static io.leasefs.simulator.workload.Driver.MILLI;
import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ChangeReader;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.Following;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.simulator.rules.FollowerRules;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;

/**
 * A client that follows a directory. It falls behind at times, and restarts from the cursor of a
 * change in the middle of a page. A user with few rights follows the same directory in the log.
 */
public final class FollowerWorkload {
  private static final Identity USER = new Identity("a", Role.USER, List.of("b", "red"));

  private final SimulatedWorld world;
  private final FilePath root;
  private final Random random;
  private final Host host;
  private final FollowerRules rules;
  private ClientStack client;
  private boolean compared;

  public FollowerWorkload(SimulatedWorld world, FilePath root, Random random) {
    this.world = world;
    this.root = root;
    this.random = random;
    this.host = world.addClientHost("follower");
    this.rules = new FollowerRules(world.loop(), root, Optional.empty());
    this.client = new ClientStack(world, host.begin());
    world.checks().observe(new FollowerRules(world.loop(), root, Optional.of(USER)));
  }

  /** In two runs of three, the masters soon keep only a few dozen records, or none. */
  public void start() {
    if (random.nextInt(3) > 0) {
      long bytes = random.nextInt(4) * 4_000L;
      for (int i = 1; i <= 3; i++) {
        world.loop().post(i * SECOND, "limit records", () -> world.masters().limitChanges(bytes));
      }
    }
    resume();
  }

  /** Lets time pass until the client has caught up, and returns whether it has. */
  public boolean awaitComparison(BiPredicate<Long, BooleanSupplier> pass) {
    compared = !world.read(view -> view.featureLevel().has(Feature.CHANGE_RECORDS));
    return pass.test(30 * SECOND, () -> compared);
  }

  private void resume() {
    poll(new ChangeReader(client.router, root, rules.cursor(), Following.Mode.TREE));
  }

  private void poll(ChangeReader reader) {
    Futures.onDone(
        reader.ask(random.nextInt(3) * SECOND),
        page -> afterPause(() -> received(reader, page)),
        this::failed);
  }

  private void received(ChangeReader reader, Following.Page page) {
    List<FileChange> changes = reader.accept(page);
    if (changes.isEmpty() || random.nextInt(10) > 0) {
      compared |= apply(new Following.Page(changes, reader.cursor(), reader.caughtUp()));
      afterPause(() -> poll(reader));
      return;
    }
    List<FileChange> done = changes.subList(0, 1 + random.nextInt(changes.size()));
    compared |= apply(new Following.Page(done, done.getLast().cursor(), /* caughtUp= */ false));
    world.loop().post(0, "follower restarts", this::restart);
  }

  private boolean apply(Following.Page page) {
    page.changes()
        .forEach(one -> world.loop().remember(() -> "FOLLOW " + one.kind() + " " + one.path()));
    return world.read(view -> {
      rules.accept(page, view);
      return rules.compareIfCurrent(view);
    });
  }

  private void restart() {
    world.kill(host);
    client = new ClientStack(world, host.begin());
    resume();
  }

  /** The masters refuse until the upgrade is finalized, and until a restore is finished. */
  private void failed(LeaseFsException failure) {
    if (failure.code().reaction() == ErrorCode.Reaction.TELL
        && failure.reason() != ErrorReason.UNSUPPORTED
        && failure.code() != ErrorCode.LOG_SHORT) {
      world.loop().violated(FollowerRules.NAME, "following fails: " + failure);
    }
    var _ = client.process.after(200 * MILLI, this::resume);
  }

  private void afterPause(Runnable next) {
    long limit = random.nextInt(15) == 0 ? 2 * SECOND : 50 * MILLI;
    var _ = client.process.after(random.nextLong(limit), next);
  }
}
