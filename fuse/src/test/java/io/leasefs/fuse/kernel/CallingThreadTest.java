package io.leasefs.fuse.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class CallingThreadTest {
  private static final long KILL = 1 << 8;
  private static final long TERM = 1 << 14;
  private static final long CHILD = 1 << 16;

  private static boolean dies(long threadPending, long processPending, long caught) {
    return CallingThread.hasFatalSignal(
        "Name:\tx\nSigPnd:\t%016x\nShdPnd:\t%016x\nSigBlk:\t%016x\nSigIgn:\t%016x\nSigCgt:\t%016x\n"
            .formatted(threadPending, processPending, 0, 0, caught));
  }

  private static boolean keepsSetgid(int gid, long capabilities) {
    return CallingThread.mayKeepSetgid(
        "Name:\tx\nGid:\t1\t2\t3\t40\nFDSize:\t64\nGroups:\t50 60 \nNStgid:\t7\nCapEff:\t%016x\n"
            .formatted(capabilities),
        gid);
  }

  @Test
  void onlyAMemberOfTheGroupOrAPrivilegedThreadKeepsTheSetgidBit() {
    assertThat(IntStream.range(0, 100).filter(gid -> keepsSetgid(gid, 0)))
        .containsExactly(40, 50, 60);
    assertThat(keepsSetgid(7, 1 << 4)).isTrue();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void theThreadsOfAProcessHaveOneNumberWithItsStartTime() throws IOException {
    int pid = (int) ProcessHandle.current().pid();
    int thread =
        Integer.parseInt(
            Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName().toString());

    assertThat(CallingThread.process(thread))
        .isEqualTo(CallingThread.process(pid))
        .isGreaterThan(pid);
    assertThat(CallingThread.process(0)).isZero();
  }

  @Test
  void onlyASignalThatEndsTheProcessIsFatal() {
    assertThat(dies(KILL, 0, 0)).isTrue();
    assertThat(dies(0, TERM, 0)).isTrue();
    assertThat(dies(0, TERM, TERM)).isFalse();
    assertThat(dies(0, CHILD, 0)).isFalse();
    assertThat(dies(0, 0, 0)).isFalse();
  }
}
