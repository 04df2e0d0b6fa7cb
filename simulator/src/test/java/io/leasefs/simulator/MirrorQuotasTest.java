package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.tree.TreeTransfer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Files that do not fit in a quota of the standby. */
class MirrorQuotasTest extends MirrorFixture {
  private static final int LARGE_BYTES = 600_000;

  @Test
  void fileThatDoesNotFitIsNamedAndNotSentWhileOthersAre() {
    round();
    limitStandby(LARGE_BYTES / 2);
    putLarge("large");
    Program service = service(OPTIONS.withMaxLag(Duration.ofMinutes(5)));
    put(mainUser, "later");
    service.awaitRounds();
    script.main.pass(3 * SECOND);

    assertThat(service.bytesSent()).isEqualTo(FILE_BYTES);
    assertThat(status(mainUser).state().leaseNanos()).isZero();
    assertThat(List.of(error(mainUser), error(drUser)))
        .allSatisfy(text -> assertThat(text).contains("(large)", "/data: quota exceeded"));
    assertThat(differences()).containsExactly("large MISSING");
    Program command = new Program(OPTIONS);
    assertThat(script.failureOf(command.mirror.switchOver(command.main, command.dr)))
        .hasMessageContaining("(large)");
    assertThat(status(mainUser).writable()).isTrue();

    limitStandby(2 * LARGE_BYTES);
    service.awaitRounds();
    script.main.pass(3 * SECOND);
    assertSidesAreEqual();
    assertThat(error(drUser)).isEmpty();
  }

  @Test
  void firstCopyLeavesOutAFileToo() {
    script.await(drUser.mkdirs(DATA));
    limitStandby(LARGE_BYTES / 2);
    putLarge("large");

    assertLeavesOut("large");
    promote();
    assertHolds(drUser, "first");
  }

  @Test
  void fileThatHasGrownTooLargeKeepsItsPreviousVersion() {
    round();
    limitStandby(LARGE_BYTES / 2);
    var first = script.await(mainUser.newClusterFiles().openAppender(DATA.child("first")));
    script.await(first.appendCut(ByteBuffer.allocate(LARGE_BYTES), false));
    script.await(first.close(Optional.empty(), false));
    put(mainUser, "other");

    assertLeavesOut("first");
    assertLeavesOut("first");
    promote();
    assertHolds(drUser, "first", "other");
  }

  @Test
  void filesThatFitOnlyOneAtATimeDoNotCompete() {
    round();
    limitStandby(3 * LARGE_BYTES / 2);
    putLarge("a");
    putLarge("b");

    Program service = service(OPTIONS);

    assertThat(service.told(MirrorEvent.Retrying.class)).isEmpty();
    assertThat(service.bytesSent()).isEqualTo(LARGE_BYTES);
    assertThat(status(drUser).state().gaps()).hasSize(1);
  }

  @Test
  void fullSubdirectoriesLeaveTheOthersProtected() {
    script.await(mainUser.mkdirs(DATA.child("bytes")));
    script.await(mainUser.mkdirs(DATA.child("files")));
    round();
    limit(DATA.child("bytes"), new Quota(1, Quota.UNLIMITED));
    limit(DATA.child("files"), new Quota(Quota.UNLIMITED, 0));
    put(mainUser, "bytes/a");
    script.await(mainUser.put(DATA.child("files/b"), ByteBuffer.allocate(0)));
    put(mainUser, "other");

    assertLeavesOut("bytes/a", "files/b");
    assertThat(differences()).containsExactlyInAnyOrder("bytes/a MISSING", "files/b MISSING");
  }

  @Test
  void fileThatSharesAChunkWithOneThatDoesNotFitIsSent() {
    round();
    limitStandby(LARGE_BYTES / 2);
    put(mainUser, "a");
    clone(mainUser, "a", "b");
    putLarge("tail");
    script.await(mainUser.newClusterFiles().concat(DATA.child("a"), DATA.child("tail")));

    assertLeavesOut("a");
    assertThat(script.await(drUser.read(DATA.child("b")))).isEqualTo(content("a"));
  }

  @Test
  void roundFailsIfTooManyFilesDoNotFit() {
    round();
    limitStandby(FILE_BYTES);
    for (int i = 0; i <= TreeTransfer.MAX_SKIPPED; i++) {
      put(mainUser, "file" + i);
    }

    assertThat(script.failureOf(new Program(OPTIONS).once()))
        .hasMessageStartingWith("dr: copying to /data/file")
        .hasMessageContaining("/data: quota exceeded");
    assertThat(status(drUser).state().lastRound().orElseThrow().number()).isOne();
  }

  private void assertLeavesOut(String... files) {
    LeaseFsException failure = script.failureOf(new Program(OPTIONS).once());
    assertThat(failure.code()).as("%s", failure).isEqualTo(ErrorCode.QUOTA_EXCEEDED);
    assertThat(status(drUser).state().gaps()).containsExactly(files);
  }

  private void limit(FilePath directory, Quota quota) {
    script.await(drUser.change(directory, new PathChange.SetQuota(quota)));
  }

  private void putLarge(String name) {
    var large = script.await(mainUser.create(DATA.child(name)));
    script.await(large.appendCut(ByteBuffer.allocate(LARGE_BYTES), false));
    script.await(large.close(Optional.empty(), false));
  }
}
