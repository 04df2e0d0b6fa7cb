package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.mirror.Mirror;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.PlainClient;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A new standby and its parents admit no user whom the source keeps out. */
class StandbyPrivacyTest {
  private static final String WORK = "/home/bob/work";

  @AutoClose private final TwoSiteScript script = new TwoSiteScript(1);
  private final PlainClient main = script.client(script.main);
  private final PlainClient dr = script.client(script.dr);

  @BeforeEach
  void createSource() {
    directory(main, WORK, "bob", 0750);
    script.await(main.put(new FilePath(WORK + "/f"), ByteBuffer.allocate(10_000)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "empty", "replaced"})
  void onlyAdministratorsEnterAStandbyDuringItsFirstCopy(String kind) {
    if (!kind.equals("missing")) {
      directory(dr, WORK, "alice", 0777);
    }
    if (kind.equals("replaced")) {
      script.await(dr.put(new FilePath(WORK + "/old"), ByteBuffer.allocate(1)));
    }
    CompletableFuture<Void> copy = mirror(WORK, kind.equals("replaced"));
    script.main.pass(4 * Script.SECOND);

    assertThat(copy).isNotDone();
    assertThat(access(WORK)).isEqualTo(": 700");
    script.await(copy);
    assertThat(access(WORK)).isEqualTo("bob:staff 750");
  }

  @Test
  void newParentsKeepOutWhomTheParentsOfTheSourceKeepOut() {
    directory(main, "/home/bob", "bob", 0770);
    script.await(mirror(WORK, false));

    assertThat(access("/home")).isEqualTo(": 755");
    assertThat(access("/home/bob")).isEqualTo("bob:staff 750");
  }

  @Test
  void aPrivateAncestorIsCopiedToAnotherDepthIfNecessary() {
    directory(main, "/home", "carol", 0700);
    script.await(mirror("/backup/work", false));

    assertThat(access("/backup")).isEqualTo("carol:staff 700");
  }

  @ParameterizedTest
  @ValueSource(strings = {"bob 755", "bob 710", "alice 700"})
  void existingParentsThatAdmitMoreUsersAreRefused(String parent) {
    directory(main, "/home/bob", "bob", 0700);
    directory(
        dr, "/home/bob", parent.split(" ", -1)[0], Integer.parseInt(parent.split(" ", -1)[1], 8));

    assertThat(script.failureOf(mirror(WORK, false))).hasMessageContaining("/home/bob keeps out");
    assertThat(script.await(new RoutedMirrors(main.router).find(new FilePath(WORK)))).isEmpty();

    directory(dr, "/home/bob", "bob", 0700);
    script.await(mirror(WORK, false));
  }

  @Test
  void aNewParentGetsTheAclOfItsOriginalAndInheritsNone() {
    directory(main, "/home", "carol", 0750);
    directory(main, "/home/bob", "bob", 0755);
    setAcl(main, "/home/bob", "u::rwx,u:eve:-,g::rwx,o::rx");
    setAcl(dr, "/", "u::rwx,g::rx,o::rx,d:u:eve:rwx");
    script.await(mirror(WORK, false));

    assertThat(stat("/home").acl().access()).isEmpty();
    assertThat(stat("/home/bob").acl().access())
        .isEqualTo(Acl.parse("u::rwx,u:eve:-,g::rwx,m::rx,o::rx").access());
  }

  @ParameterizedTest
  @ValueSource(strings = {"u::rwx,g::rx,o::-", "u::rwx,u:alice:rx,u:eve:rx,g::-,o::-"})
  void existingParentsThatAdmitMoreThanAnAclAreRefused(String acl) {
    String original = "u::rwx,u:alice:rx,g::-,o::-";
    directory(main, "/home/bob", "bob", 0700);
    directory(dr, "/home/bob", "bob", 0700);
    setAcl(main, "/home/bob", original);
    setAcl(dr, "/home/bob", acl);
    assertThat(script.failureOf(mirror(WORK, false))).hasMessageContaining("/home/bob keeps out");

    setAcl(dr, "/home/bob", original);
    script.await(mirror(WORK, false));
  }

  @ParameterizedTest
  @CsvSource({"bob, 750, 750", "bob, 700, 700", "carol, 700, 0"})
  void rootIsNarrowedWhileAParentOfTheSourceIsPrivate(String owner, String mode, String narrowed) {
    directory(main, WORK, "bob", 0755);
    script.await(mirror(WORK, false));

    directory(main, "/home/bob", owner, Integer.parseInt(mode, 8));
    script.await(main.put(new FilePath(WORK + "/secret"), ByteBuffer.allocate(10_000)));
    CompletableFuture<Void> round = mirror(WORK, false);
    script.main.pass(4 * Script.SECOND);
    assertThat(round).isNotDone();
    assertThat(access(WORK)).isEqualTo("bob:staff " + narrowed);
    script.await(round);
    assertThat(access(WORK)).isEqualTo("bob:staff " + narrowed);

    directory(dr, "/home/bob", owner, Integer.parseInt(mode, 8));
    script.await(mirror(WORK, false));
    assertThat(access(WORK)).isEqualTo("bob:staff 755");
  }

  @Test
  void aNarrowedStandbyIsNotSwitchedToAndStaysNarrowWhenPromoted() {
    script.await(mirror(WORK, false));
    directory(main, "/home/bob", "bob", 0700);
    SimulatedProcess process = script.sharedProcess();
    Site from = site(script.main, process, WORK);
    Site to = site(script.dr, process, WORK);

    assertThat(script.failureOf(new Mirror(MirrorOptions.DEFAULT, _ -> {}).switchOver(from, to)))
        .hasMessageContaining("so it gets the mode 700");
    script.await(new Mirror(MirrorOptions.DEFAULT, _ -> {}).promote(to));
    assertThat(access(WORK)).isEqualTo("bob:staff 700");
  }

  @Test
  void aDirectoryThatCannotBecomeAStandbyKeepsItsOwnerAndMode() {
    directory(dr, "/taken", "alice", 0755);
    script.await(mirror("/taken/work", false));
    script.await(main.mkdirs(new FilePath("/other")));

    assertThat(script.failureOf(mirror("/other", "/taken", true))).hasMessageContaining("overlaps");
    assertThat(access("/taken")).isEqualTo("alice:staff 755");
  }

  private CompletableFuture<Void> mirror(String standby, boolean replace) {
    return mirror(WORK, standby, replace);
  }

  private CompletableFuture<Void> mirror(String source, String standby, boolean replace) {
    SimulatedProcess process = script.sharedProcess();
    Site from = site(script.main, process, source);
    Site to = site(script.dr, process, standby);
    Mirror mirror = new Mirror(MirrorOptions.DEFAULT.withBytesPerSecond(1_000), _ -> {});
    return replace ? mirror.replace(from, to) : mirror.runOnce(from, to);
  }

  private Site site(Script cluster, SimulatedProcess process, String path) {
    return new Site(path, script.client(cluster, process).newClusterFiles(), new FilePath(path));
  }

  private void directory(PlainClient user, String name, String owner, int mode) {
    FilePath path = new FilePath(name);
    script.await(user.mkdirs(path));
    script.await(
        user.change(path, new PathChange.SetOwner(Optional.of(owner), Optional.of("staff"))));
    script.await(
        user.change(
            path,
            new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty())));
  }

  private void setAcl(PlainClient user, String path, String acl) {
    script.await(user.change(new FilePath(path), new PathChange.SetAcl(Acl.parse(acl))));
  }

  private FileStatus stat(String path) {
    return script.await(dr.router.ask("stat", it -> it.stat(new FilePath(path))));
  }

  private String access(String path) {
    FileStatus found = stat(path);
    return "%s:%s %o".formatted(found.owner(), found.group(), found.mode());
  }
}
