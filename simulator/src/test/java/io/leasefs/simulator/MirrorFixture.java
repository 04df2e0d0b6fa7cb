package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.mirror.Mirror;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.PlainClient;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;

/** Two scripted clusters, whose source has the file {@code /data/first}. */
abstract class MirrorFixture {
  static final long SECOND = Script.SECOND;
  static final FilePath DATA = FilePath.parse("/data");
  static final int FILE_BYTES = 10_000;
  static final MirrorOptions OPTIONS = MirrorOptions.DEFAULT.withInterval(Duration.ofSeconds(2));

  @AutoClose final TwoSiteScript script;
  final PlainClient mainUser;
  final PlainClient drUser;
  FilePath standbyDirectory = DATA;

  MirrorFixture() {
    this(new TwoSiteScript(1));
  }

  MirrorFixture(TwoSiteScript script) {
    this.script = script;
    this.mainUser = script.client(script.main);
    this.drUser = script.client(script.dr);
  }

  /** One run of a command, on a host of its own. */
  final class Program {
    final SimulatedProcess process = script.sharedProcess();
    final Site main = site("main", script.main, DATA);
    final Site dr = site("dr", script.dr, standbyDirectory);
    final List<MirrorEvent> events = new ArrayList<>();
    final Mirror mirror;

    Program(MirrorOptions options) {
      mirror = new Mirror(options, events::add);
    }

    Site site(String label, Script cluster, FilePath directory) {
      return new Site(label, script.client(cluster, process).newClusterFiles(), directory);
    }

    CompletableFuture<Void> run() {
      return mirror.run(main, dr);
    }

    CompletableFuture<Void> once() {
      return mirror.runOnce(main, dr);
    }

    <T> List<T> told(Class<T> kind) {
      return events.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    void await(int more, Class<?> kind) {
      int wanted = told(kind).size() + more;
      for (int i = 0; i < 4_000 && told(kind).size() < wanted; i++) {
        script.main.pass(SECOND / 10);
      }
      assertThat(told(kind)).as("%s", events).hasSizeGreaterThanOrEqualTo(wanted);
    }

    /** The first of the two may have begun before the last change. */
    void awaitRounds() {
      await(2, MirrorEvent.RoundCompleted.class);
    }

    long bytesSent() {
      return told(MirrorEvent.RoundCompleted.class).stream()
          .mapToLong(round -> round.totals().bytesSent())
          .sum();
    }

    void kill() {
      script.sites.kill(process.host());
    }
  }

  @BeforeEach
  void createSource() {
    script.await(mainUser.mkdirs(DATA));
    put(mainUser, "first");
  }

  /** Runs a round that must succeed, and returns the bytes that it has sent. */
  long round() {
    Program command = new Program(OPTIONS);
    script.await(command.once());
    return command.bytesSent();
  }

  void promote() {
    Program command = new Program(OPTIONS);
    script.await(command.mirror.promote(command.dr));
  }

  void assertSidesAreEqual() {
    assertThat(differences()).isEmpty();
  }

  /** What {@code mirror verify --read} lists. */
  List<String> differences() {
    Program command = new Program(OPTIONS);
    List<String> found = new ArrayList<>();
    script.await(
        command.mirror.verify(
            command.main, command.dr, true, one -> found.add(one.path() + " " + one.kind())));
    return found;
  }

  Program service(MirrorOptions options) {
    Program service = new Program(options);
    var _ = service.run();
    service.awaitRounds();
    return service;
  }

  void killInARoundOfEightFiles(Program slow) {
    startARoundOfEightFiles(slow);
    slow.kill();
  }

  void startARoundOfEightFiles(Program slow) {
    slow.awaitRounds();
    for (int i = 0; i < 8; i++) {
      put(mainUser, Integer.toString(i));
    }
    slow.await(1, MirrorEvent.RoundStarted.class);
    script.main.pass(4 * SECOND);
    assertThat(names(drUser, DATA)).filteredOn(name -> name.length() == 1).hasSizeBetween(1, 7);
  }

  /** As if a mirror had died right after it started the lease. Rounds fail on a quota. */
  void expireALeaseWithoutARound() {
    script.await(drUser.mkdirs(DATA));
    limitStandby(FILE_BYTES / 2);
    Program first = new Program(OPTIONS.withMaxLag(Duration.ofSeconds(60)));
    assertThat(script.failureOf(first.once()).code()).isEqualTo(ErrorCode.QUOTA_EXCEEDED);
    var mirrors = new RoutedMirrors(mainUser.router);
    var restrict = new MirrorStep.Restrict(60 * SECOND, script.await(mirrors.tickets()));
    script.await(mirrors.step(status(mainUser).state(), restrict));
    script.main.pass(60 * SECOND);
    assertReadOnly(mainUser);
  }

  void limitStandby(long bytes) {
    script.await(drUser.change(DATA, new PathChange.SetQuota(new Quota(bytes, Quota.UNLIMITED))));
  }

  void put(PlainClient user, String name) {
    script.await(user.put(DATA.child(name), content(name)));
  }

  /** A quota that has room for only one of the names stops a round, which leaves out neither. */
  void putWithTwoNames(String name) {
    put(mainUser, name);
    script.await(
        mainUser.change(DATA.child(name + "-link"), new PathChange.CreateLink(DATA.child(name))));
  }

  void clone(PlainClient user, String from, String to) {
    script.await(
        user.router.change(
            "clone",
            (master, id) ->
                master.cloneTree(id, DATA.child(from), DATA.child(to), CloneMode.REPLACE)));
  }

  void delete(PlainClient user, String name) {
    script.await(user.change(DATA.child(name), new PathChange.Delete(false, true, false)));
  }

  static ByteBuffer content(String name) {
    byte[] bytes = new byte[FILE_BYTES];
    new Random(name.hashCode()).nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  void assertHolds(PlainClient user, String... files) {
    assertThat(names(user, DATA)).containsExactlyInAnyOrder(files);
    for (String name : files) {
      assertThat(script.await(user.read(DATA.child(name)))).as(name).isEqualTo(content(name));
    }
  }

  void assertReadOnly(PlainClient user) {
    assertThat(script.failureOf(user.mkdirs(DATA.child("refused"))).reason())
        .isEqualTo(ErrorReason.READ_ONLY_MIRROR);
  }

  List<String> names(PlainClient user, FilePath directory) {
    List<FileStatus> entries =
        script.await(user.router.ask("list", master -> master.list(directory, "", 1_000)));
    return entries.stream().map(entry -> entry.path().name()).toList();
  }

  List<SnapshotStatus> snapshots(PlainClient user) {
    return script.await(
        user.router.ask("list", master -> master.listSnapshots(DATA, false, "", 300)));
  }

  Status status(PlainClient user) {
    return script.await(new RoutedMirrors(user.router).find(DATA)).orElseThrow();
  }

  /** Replaces the disks of all chunkservers of a site with empty ones. */
  void loseDisks(Script site) {
    site.pass(3 * SECOND);
    site.world.chunkServers().nodes().forEach(site.world.disks()::wipe);
    site.pass(10 * SECOND);
    site.world.chunkServers().nodes().forEach(site::restart);
    site.pass(20 * SECOND);
  }

  /** Empty if the mirror reports that all is well. */
  String error(PlainClient user) {
    return status(user).report().orElseThrow().error();
  }
}
