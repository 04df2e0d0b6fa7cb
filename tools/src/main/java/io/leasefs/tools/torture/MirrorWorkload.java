package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.mirror.Site;
import io.leasefs.mirror.tree.ClientFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Changes files that a {@code leasefs mirror run} process copies, kills that process during a
 * round, and compares the standby with the model. The standby is another directory of the same
 * cluster, so it needs no further servers and meets the same faults.
 */
final class MirrorWorkload implements Workload, AutoCloseable {
  static final String NAME = "mirror";
  private static final String KILL = "mirror-kill";
  private static final String STANDBY = "/standby";
  private static final int FILE_BYTES = 64 << 10;
  private static final Acl SHARED = Acl.parse("u::rw,u:guest:rw,g::r,o::-");
  private static final int PRIVATE_MODE = 0600;
  private static final int MAX_KILL_DELAY_MILLIS = 500;
  private static final Duration ROUND_LIMIT = Duration.ofSeconds(80);

  private final LeaseFs admin;
  private final Upgrade upgrade;
  private final Frontends frontends;
  private final String source;
  private volatile Optional<GuardedProcess> process = Optional.empty();
  private volatile boolean killing = true;

  MirrorWorkload(Clients clients, Upgrade upgrade, Frontends frontends, String root) {
    this.admin = clients.admin();
    this.upgrade = upgrade;
    this.frontends = frontends;
    this.source = root + "/" + NAME;
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("mirror-round", this::changeCopiedFiles),
        new Step("mirror-restore", this::restoreCopiedFiles),
        new Step(KILL, this::killInRound));
  }

  @Override
  public boolean skips(Step step) {
    return !killing && step.operation().equals(KILL);
  }

  void stopKilling() {
    killing = false;
  }

  /** Empty while no mirror runs. */
  OptionalLong pid() {
    return process.map(GuardedProcess::pid).orElse(OptionalLong.empty());
  }

  /** Call it after the faults and the last step. The mirror must catch up, and is then ended. */
  void finish(List<CheckedDirectory> verified) throws InterruptedException {
    if (process.isEmpty()) {
      return;
    }
    awaitNewRound();
    for (CheckedDirectory directory : verified) {
      if (directory.root().startsWith(source + "/")) {
        compare(directory);
      }
    }
    close();
    for (String side : List.of(STANDBY, source)) {
      Waiting.retryRun(() -> LeaseFs.join(site(side).end()), ErrorCode.NOT_FOUND);
    }
  }

  @Override
  public void close() {
    process.ifPresent(GuardedProcess::kill);
    process = Optional.empty();
  }

  private void changeCopiedFiles(CheckedDirectory directory)
      throws IOException, InterruptedException {
    ensureRunning();
    String name = directory.newFile(FILE_BYTES);
    String deleted = directory.newFile(FILE_BYTES);
    awaitNewRound();
    String moved = directory.newSubdirectoryName();
    directory.rename(name, moved);
    directory.overwrite(moved, FILE_BYTES);
    directory.delete(deleted, /* skipTrash= */ true);
    LeaseFs client = directory.client();
    directory.change(
        new Operation.Link(name, moved),
        () -> client.createLink(directory.path(name), directory.path(moved)));
    awaitNewRound();
    compare(directory);
    String copy = inStandby(directory.path(name));
    Violation.unless(client.stat(copy).hasOtherNames(), copy + " has lost its hard link");
    directory.expectRefusal(
        "deleting " + copy, ErrorCode.PERMISSION, () -> admin.delete(copy, false, true));
  }

  /** The standby has all chunks of the clone, and all but one of those that the restore returns. */
  private void restoreCopiedFiles(CheckedDirectory directory)
      throws IOException, InterruptedException {
    ensureRunning();
    LeaseFs client = directory.client();
    String name = directory.newFile(2 * MIB);
    String clone = directory.newSubdirectoryName();
    awaitNewRound();
    directory.clone(name, clone);
    var _ = client.setAcl(directory.path(clone), SHARED);
    String snapshot = directory.snapshot();
    var _ = client.setMode(directory.path(clone), PRIVATE_MODE);
    var _ = client.setAcl(directory.path(name), SHARED);
    directory.overwrite(clone, FILE_BYTES);
    awaitNewRound();
    compare(directory);
    compareModes(directory, List.of(name, clone));
    directory.change(
        new Operation.RestoreSnapshot(snapshot),
        () -> client.snapshots().restore(directory.root(), snapshot));
    Acl restored = client.stat(directory.path(clone)).acl();
    Violation.unless(restored.equals(SHARED), "the restore gave " + clone + " the ACL " + restored);
    var _ = client.setMode(directory.path(name), PRIVATE_MODE);
    awaitNewRound();
    compare(directory);
    compareModes(directory, List.of(name, clone));
  }

  private void killInRound(CheckedDirectory directory) throws IOException, InterruptedException {
    ensureRunning();
    String name = directory.newFile(2 * MIB);
    long written = System.currentTimeMillis();
    await(state ->
        !state.progress().equals(MirrorApi.Progress.NONE) || hasRoundAfter(state, written));
    Thread.sleep(directory.random().nextInt(MAX_KILL_DELAY_MILLIS));
    close();
    launch();
    directory.overwrite(name, FILE_BYTES);
    directory.rename(name, directory.newName());
    awaitNewRound();
    compare(directory);
  }

  private void ensureRunning() throws IOException, InterruptedException {
    if (process.isEmpty()) {
      upgrade.finish();
      launch();
    }
  }

  private void launch() throws IOException {
    process = Optional.of(frontends.launchMirror(source, STANDBY));
  }

  /** The mirror dates its rounds by the clock of this machine. */
  private void awaitNewRound() throws InterruptedException {
    long now = System.currentTimeMillis();
    await(state -> hasRoundAfter(state, now));
  }

  private static boolean hasRoundAfter(MirrorApi.State state, long millis) {
    return state.lastRound().filter(round -> round.takenMillis() > millis).isPresent();
  }

  private void await(Predicate<MirrorApi.State> condition) throws InterruptedException {
    if (!Waiting.until(
        ROUND_LIMIT, () -> standby().map(MirrorApi.Status::state).filter(condition).isPresent())) {
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "still waiting for a round: " + standby());
    }
  }

  private Optional<MirrorApi.Status> standby() {
    process.ifPresent(GuardedProcess::checkAlive);
    return LeaseFs.join(site(STANDBY).status());
  }

  private void compare(CheckedDirectory directory) throws InterruptedException {
    String copy = inStandby(directory.root());
    Map<String, Content> expected = directory.expected().files();
    Observer observer = new Observer(directory.client(), copy);
    Observation seen = Waiting.retry(() -> observer.observeWithoutTrash(expected.keySet()));
    seen.checkLengths();
    Violation.unless(
        seen.contents().equals(expected), copy + " has " + seen.contents() + ", not " + expected);
  }

  private void compareModes(CheckedDirectory directory, List<String> names) {
    for (String name : names) {
      String copy = inStandby(directory.path(name));
      String expected = permissions(admin.stat(directory.path(name)));
      String found = permissions(admin.stat(copy));
      Violation.unless(found.equals(expected), copy + " has " + found + ", not " + expected);
    }
  }

  private static String permissions(FileStatus entry) {
    return "the mode %o and the ACL '%s'".formatted(entry.mode(), entry.acl());
  }

  private String inStandby(String path) {
    return STANDBY + path.substring(source.length());
  }

  private Site site(String directory) {
    return new Site(directory, ClientFiles.of(admin), FilePath.parse(directory));
  }
}
