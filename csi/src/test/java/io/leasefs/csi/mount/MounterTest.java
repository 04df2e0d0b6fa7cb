package io.leasefs.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.csi.volume.RefusedException;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MounterTest {
  private static final FilePath DIRECTORY = FilePath.parse("/volumes/v");
  private static final MountFlags PLAIN = MountFlags.parse(List.of(), false);
  private static final MountFlags READ_ONLY = MountFlags.parse(List.of("noatime,ro"), false);

  private final FakeHost host = new FakeHost();
  @TempDir Path home;
  private Path staging;
  private Path target;
  private StagedTable table;
  private Mounter mounter;

  @BeforeEach
  void publishOneVolume() throws IOException {
    staging = Files.createDirectory(home.resolve("staging"));
    target =
        Files.createDirectories(home.resolve("pod/volumes/kubernetes.io~csi/pv")).resolve("mount");
    start();
    mounter.stage("v", DIRECTORY, staging, PLAIN);
    mounter.publish("v", staging, target, PLAIN, true);
  }

  @AfterEach
  void closeTable() throws IOException {
    table.close();
  }

  @Test
  void repeatedCallsTakeEffectOnce() throws IOException {
    mounter.stage("v", DIRECTORY, staging, PLAIN);
    mounter.publish("v", staging, target, PLAIN, true);
    mounter.remount();
    for (int i = 0; i < 2; i++) {
      mounter.unpublish("v", target);
      mounter.unstage("v", staging);
    }
    restart();
    assertThat(host.events).containsExactly("open", "bind ro", "flush", "detach", "close");
    assertThat(target).doesNotExist();
  }

  @Test
  void targetStaysUntilTheFlushSucceeds() {
    host.outage = true;
    assertThatThrownBy(() -> mounter.unpublish("v", target)).hasMessage("outage");
    assertThatThrownBy(() -> mounter.unstage("v", staging)).isInstanceOf(RefusedException.class);
    assertThat(host.devices).containsOnlyKeys(staging, target);
  }

  @Test
  void deadTargetStaysUntilItCanBeReplaced() throws IOException {
    String dead = host.devices.get(target);
    host.outage = true;
    restart();
    assertThat(host.devices).containsEntry(target, dead);
    host.outage = false;
    mounter.remount();
    assertThat(host.devices.get(target)).isNotEqualTo(dead).isEqualTo(host.devices.get(staging));
    assertThat(host.events).endsWith("open", "bind ro");
  }

  @Test
  void onlyNewPodsGetANewSessionAfterAnEviction() throws IOException {
    String evicted = host.devices.get(target);
    host.evicted.add(evicted);
    mounter.remount();
    Path next = home.resolve("next");
    mounter.publish("v", staging, next, PLAIN, false);
    mounter.remount();
    assertThat(host.devices.get(next)).isNotNull().isNotEqualTo(evicted);
    assertThat(host.devices).containsEntry(target, evicted);
    assertThat(host.events).doesNotContain("close");
    mounter.unpublish("v", target);
    assertThat(host.events).endsWith("close");
  }

  @Test
  void deadVolumeIsRemovedWithoutTheCluster() throws IOException {
    host.outage = true;
    restart();
    mounter.unpublish("v", target);
    mounter.unstage("v", staging);
    assertThat(host.devices).isEmpty();
  }

  @Test
  void restartSkipsDamagedStateAndVanishedVolumes() throws IOException {
    Files.writeString(home.resolve("state/empty.json"), "");
    Files.writeString(home.resolve("state/partial.json"), "{}");
    host.devices.clear();
    Files.delete(staging);
    restart();
    assertThat(table.all()).isEmpty();
  }

  @Test
  void conflictingCallsChangeNothing() throws IOException {
    assertThatThrownBy(() -> mounter.stage("v", FilePath.ROOT, staging, PLAIN))
        .hasMessageContaining("another path");
    assertThatThrownBy(() -> mounter.stage("w", DIRECTORY, staging, PLAIN))
        .hasMessageContaining("another mount");
    assertThatThrownBy(() -> mounter.publish("w", staging, target, PLAIN, false))
        .hasMessageContaining("not staged");
    mounter.unpublish("w", target);
    mounter.unstage("w", staging);
    assertThat(host.events).containsExactly("open", "bind ro");
  }

  @Test
  void onlyMountedVolumesCountTowardsTheLimit() throws IOException {
    host.outage = true;
    assertThatThrownBy(() -> mounter.stage("w", DIRECTORY, home.resolve("w"), PLAIN))
        .hasMessage("outage");
    host.outage = false;
    mounter.stage("x", DIRECTORY, home.resolve("x"), PLAIN);
    assertThatThrownBy(() -> mounter.stage("y", DIRECTORY, home.resolve("y"), PLAIN))
        .hasMessageContaining("maximum of 2");
  }

  @Test
  void localFilesBelowATargetAreNeverDeleted() throws IOException {
    Path local = Files.writeString(target.resolve("file"), "local");
    assertThatThrownBy(() -> mounter.unpublish("v", target))
        .isInstanceOf(DirectoryNotEmptyException.class);
    assertThat(local).hasContent("local");
  }

  @Test
  void restartRemovesTheDeadSubPathsOfItsOwnVolume() throws IOException {
    Path own = mountSubPath("pv");
    Path other = mountSubPath("other");
    mounter.remount();
    assertThat(host.devices).containsKey(own);
    restart();
    assertThat(host.devices).containsOnlyKeys(staging, target, other);
  }

  @Test
  void noexecNeedsOnlyAnotherBindMount() throws IOException {
    MountFlags noExec = MountFlags.parse(List.of("noexec"), false);
    mounter.stage("v", DIRECTORY, staging, noExec);
    mounter.publish("v", staging, target, noExec, true);
    restart();
    assertThat(host.events)
        .containsExactly("open", "bind ro", "bind ro noexec", "detach", "open", "bind ro noexec");
  }

  @Test
  void replacedSessionStaysUntilItsPodsAreGone() throws IOException {
    Path subPath = mountSubPath("pv");
    mounter.publish("v", staging, home.resolve("new"), READ_ONLY, false);
    mounter.remount();
    assertThat(host.events).contains("open ro").doesNotContain("close");
    assertThat(host.devices).containsKey(subPath);
    mounter.unpublish("v", target);
    assertThat(host.events).endsWith("flush", "flush", "detach", "close");
    assertThat(host.devices).containsKey(staging);
  }

  @Test
  void targetOfAReplacedSessionIsBoundAgainOnlyWhenItIsDead() throws IOException {
    String first = host.devices.get(target);
    mounter.stage("v", DIRECTORY, staging, READ_ONLY);
    mounter.remount();
    assertThat(host.devices).containsEntry(target, first);
    restart();
    assertThat(host.devices).containsEntry(target, host.devices.get(staging));
  }

  @Test
  void replacedSessionsAreBounded() throws IOException {
    for (MountFlags flags : List.of(READ_ONLY, PLAIN, READ_ONLY)) {
      mounter.stage("v", DIRECTORY, staging, flags);
    }
    assertThatThrownBy(() -> mounter.stage("v", DIRECTORY, staging, PLAIN))
        .hasMessageContaining("oldest pods");
    mounter.unpublish("v", target);
    mounter.stage("v", DIRECTORY, staging, PLAIN);
    assertThat(host.events).endsWith("close", "close", "close", "close", "open");
  }

  private Path mountSubPath(String volume) throws IOException {
    Path path = Files.createDirectories(home.resolve("pod/volume-subpaths/" + volume + "/app/0"));
    host.devices.put(path, host.devices.get(target));
    return path;
  }

  private void start() throws IOException {
    table = StagedTable.open(home.resolve("state"));
    mounter = new Mounter(table, host, 2);
  }

  private void restart() throws IOException {
    table.close();
    start();
    mounter.remount();
  }

  private static final class FakeHost implements HostMounts {
    final Map<Path, String> devices = new HashMap<>();
    final List<String> events = new ArrayList<>();
    final Set<String> evicted = new HashSet<>();
    boolean outage;

    @Override
    public FuseMount open(String directory, Path mountPoint, MountFlags flags) {
      callCluster(flags.readOnly() ? "open ro" : "open");
      String device = "0:" + events.size();
      devices.put(mountPoint, device);
      return new FuseMount() {
        @Override
        public boolean isServed() {
          return device.equals(devices.get(mountPoint));
        }

        @Override
        public boolean isUnusable() {
          return evicted.contains(device);
        }

        @Override
        public void flush() {
          callCluster("flush");
        }

        @Override
        public void unmount() {
          devices.remove(mountPoint, device);
        }

        @Override
        public void close() {
          unmount();
          callCluster("close");
        }
      };
    }

    @Override
    public Optional<String> deviceAt(Path path) {
      return Optional.ofNullable(devices.get(path));
    }

    @Override
    public void bind(Path source, Path target, MountFlags flags) {
      devices.put(target, devices.get(source));
      events.add((flags.readOnly() ? "bind ro" : "bind") + (flags.noExec() ? " noexec" : ""));
    }

    @Override
    public void detach(Path path) {
      if (devices.remove(path) != null) {
        events.add("detach");
      }
    }

    private void callCluster(String event) {
      if (outage) {
        throw new LeaseFsException(ErrorCode.UNREACHABLE, "outage");
      }
      events.add(event);
    }
  }
}
