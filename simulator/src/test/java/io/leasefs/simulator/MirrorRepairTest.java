package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.mirror.tree.FileRepair.Outcome;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Repairs a source whose chunkservers have lost their disks. */
class MirrorRepairTest extends MirrorFixture {
  @Test
  void lostFileReturnsWithItsLinksAndPresentMode() {
    script.await(
        mainUser.change(DATA.child("link"), new PathChange.CreateLink(DATA.child("first"))));
    script.await(new Program(OPTIONS).once());
    var mode = new PathChange.SetAttributes(Optional.empty(), Optional.of(0600), Optional.empty());
    script.await(mainUser.change(DATA.child("first"), mode));
    FileStatus before = script.await(mainUser.stat(DATA.child("first")));
    loseDisks(script.main);

    assertThat(repair(false))
        .isEqualTo(Map.of("first", Outcome.REPAIRED, "link", Outcome.REPAIRED));

    FileStatus after = script.await(mainUser.stat(DATA.child("link")));
    assertThat(script.await(mainUser.read(DATA.child("first")))).isEqualTo(content("first"));
    assertThat(after.details().links()).isEqualTo(2);
    assertThat(after.mode()).isEqualTo(0600);
    assertThat(after.modifiedTime()).isEqualTo(before.modifiedTime());
    assertThat(trash()).contains("/data/first");
    assertThat(names(mainUser, FilePath.ROOT)).containsExactly("data");
    script.await(new Program(OPTIONS).once());
    assertSidesAreEqual();
  }

  @Test
  void repairedFileIsNotSentBack() {
    script.await(new Program(OPTIONS).once());
    loseDisks(script.main);
    assertThat(repair(false)).isEqualTo(Map.of("first", Outcome.REPAIRED));

    assertThat(round()).isZero();
    assertSidesAreEqual();
  }

  @Test
  void olderVersionIsUsedOnlyOnRequest() {
    script.await(new Program(OPTIONS).once());
    delete(mainUser, "first");
    script.await(mainUser.put(DATA.child("first"), content("newer")));
    put(mainUser, "new");
    loseDisks(script.main);

    assertThat(repair(false))
        .isEqualTo(Map.of("first", Outcome.ONLY_OLDER, "new", Outcome.NO_COPY));
    assertThat(trash()).isEmpty();
    assertThat(repair(true))
        .isEqualTo(Map.of("first", Outcome.REPLACED_BY_OLDER, "new", Outcome.NO_COPY));

    assertThat(script.await(mainUser.read(DATA.child("first")))).isEqualTo(content("first"));
    assertThat(trash()).containsExactly("/data/first");
  }

  @Test
  void lostFileInTheTrashDoesNotEndangerItsSuccessor() {
    script.await(new Program(OPTIONS).once());
    script.await(mainUser.put(DATA.child("other"), content("other")));
    script.await(
        mainUser.change(DATA.child("other"), new PathChange.Rename(DATA.child("first"), true)));
    script.await(mainUser.change(DATA.child("first"), new PathChange.Delete(false, false, false)));
    loseDisks(script.main);
    script.await(mainUser.put(DATA.child("first"), content("newer")));

    assertThat(repair(true)).isEmpty();

    assertThat(script.await(mainUser.read(DATA.child("first")))).isEqualTo(content("newer"));
  }

  @Test
  void lostFileInTheTrashMayHaveASymbolicLinkAsItsSuccessor() {
    script.await(new Program(OPTIONS).once());
    put(mainUser, "other");
    script.await(mainUser.change(DATA.child("other"), new PathChange.Delete(false, false, false)));
    script.await(mainUser.change(DATA.child("other"), new PathChange.CreateSymlink("first")));
    loseDisks(script.main);

    assertThat(repair(false)).containsOnlyKeys("first");
  }

  @Test
  void standbyAndFormerSourceAreRefused() {
    script.await(new Program(OPTIONS).once());
    Program command = new Program(OPTIONS);
    assertThat(script.failureOf(command.mirror.repair(command.dr, command.main, true)))
        .hasMessageContaining("dr is not the source");

    promote();

    assertThat(script.failureOf(command.mirror.repair(command.main, command.dr, true)))
        .hasMessageContaining("main is not the source");
  }

  private Map<String, Outcome> repair(boolean acceptOlder) {
    Program command = new Program(OPTIONS);
    Map<String, Outcome> outcomes = new TreeMap<>();
    script
        .await(command.mirror.repair(command.main, command.dr, acceptOlder))
        .files()
        .forEach((path, outcome) -> outcomes.put(path.name(), outcome));
    return outcomes;
  }

  private List<String> trash() {
    return script
        .await(mainUser.router.ask("trash", master -> master.listTrash(0)))
        .entries()
        .stream()
        .map(entry -> entry.path().text())
        .toList();
  }
}
