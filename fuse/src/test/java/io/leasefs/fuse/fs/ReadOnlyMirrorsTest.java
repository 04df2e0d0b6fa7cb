package io.leasefs.fuse.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReadOnlyMirrorsTest {
  private static final FilePath STANDBY = new FilePath("/standby");

  private long now;
  private CompletableFuture<List<Status>> reply =
      CompletableFuture.completedFuture(List.of(standby()));
  private final ReadOnlyMirrors mirrors = new ReadOnlyMirrors(() -> reply, () -> now);

  @Test
  void anAnswerIsUsedForOneSecond() {
    assertThat(mirrors.mayContain(new FilePath("/standby2/f"))).isFalse();
    reply = CompletableFuture.completedFuture(List.of());
    now += 999_999_999;
    assertThat(mirrors.mayContain(STANDBY.child("f"))).isTrue();
    now++;
    assertThat(mirrors.mayContain(STANDBY.child("f"))).isFalse();
  }

  @Test
  void unreachableMasterCountsAsOneWithoutMirrors() {
    reply = CompletableFuture.failedFuture(new LeaseFsException(ErrorCode.UNREACHABLE, "down"));
    assertThat(mirrors.mayContain(STANDBY)).isFalse();
  }

  private static Status standby() {
    State state =
        new State(
            STANDBY,
            "pair",
            new Peer("main", STANDBY),
            Role.STANDBY,
            1,
            1,
            new Settings(1, 0),
            Optional.empty(),
            Progress.NONE,
            0,
            false,
            List.of());
    return new Status(state, false, false, 0, List.of(), 0, Optional.empty(), 0);
  }
}
