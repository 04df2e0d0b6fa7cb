package io.leasefs.hadoop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.model.FilePath;
import java.io.FileNotFoundException;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonPathCapabilities;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileContext;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.Trash;
import org.apache.hadoop.fs.permission.FsAction;
import org.apache.hadoop.security.AccessControlException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Hadoop's snapshot methods. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
class SnapshotMethodsTest {
  private final Path directory = new Path("/snapshots");

  @Test
  void standbyIsReadOnlyButTakesSnapshots() throws IOException {
    FileSystem files = SharedCluster.fileSystem();
    Path file = new Path("/standby/file");
    files.create(file).close();
    try (LeaseFs client = SharedCluster.connect()) {
      var mirrors = new RoutedMirrors(InternalAccess.files(client).router());
      var peer = new MirrorApi.Peer("main", new FilePath("/standby"));
      var pair =
          new MirrorStep.Pair("pair", MirrorApi.Role.STANDBY, peer, new MirrorApi.Settings(0, 0));
      MirrorApi.State standby = LeaseFs.join(mirrors.pair(peer.directory(), pair)).state();
      try {
        assertThatThrownBy(() -> files.access(file, FsAction.WRITE))
            .isInstanceOf(AccessControlException.class);
        assertThatThrownBy(() -> files.create(file).close())
            .isInstanceOf(AccessControlException.class);
        assertThatThrownBy(() -> files.delete(file, false))
            .isInstanceOf(AccessControlException.class);
        files.createSnapshot(file.getParent(), "own");
        files.deleteSnapshot(file.getParent(), "own");
      } finally {
        LeaseFs.join(mirrors.end(standby));
      }
    }
    assertThat(files.delete(file.getParent(), true)).isTrue();
  }

  @Test
  void snapshotHoldsTheFlushedBytesOfAnOpenFile() throws IOException {
    FileSystem files = SharedCluster.fileSystem();
    assertThat(files.hasPathCapability(directory, CommonPathCapabilities.FS_SNAPSHOTS)).isTrue();
    Path snapshot;
    try (FSDataOutputStream out = files.create(new Path(directory, "file"))) {
      out.write(1);
      out.hflush();
      snapshot = files.createSnapshot(directory, "first");
      out.write(2);
    }
    assertThat(snapshot).isEqualTo(files.makeQualified(new Path(directory, ".snapshot/first")));
    try (FSDataInputStream in = files.open(new Path(snapshot, "file"))) {
      assertThat(in.readAllBytes()).containsExactly(1);
    }
    assertThat(files.listStatus(directory)).extracting(FileStatus::getLen).containsExactly(2L);
    assertThatThrownBy(() -> files.createSnapshot(directory, "first"))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThatThrownBy(() -> files.delete(new Path(snapshot, "file"), false))
        .isInstanceOf(AccessControlException.class);
    assertThatThrownBy(() -> files.delete(directory, true)).hasMessageContaining("snapshot");

    files.renameSnapshot(directory, "first", "second");
    assertThatThrownBy(() -> files.deleteSnapshot(directory, "first"))
        .isInstanceOf(FileNotFoundException.class);
    files.deleteSnapshot(directory, "second");
    assertThat(files.delete(directory, true)).isTrue();
  }

  @Test
  void trashRefusesADirectoryThatItCouldNotDelete() throws IOException {
    FileSystem files = SharedCluster.fileSystem();
    Path top = new Path("/trashed");
    Path table = new Path(top, "table");
    files.mkdirs(table);
    files.createSnapshot(table, "monday");
    Configuration conf = new Configuration(files.getConf());
    conf.setInt("fs.trash.interval", 1);
    Trash trash = new Trash(files, conf);

    assertThatThrownBy(() -> trash.moveToTrash(top))
        .hasStackTraceContaining("delete the snapshots");
    assertThat(files.exists(table)).isTrue();

    files.deleteSnapshot(table, "monday");
    assertThat(trash.moveToTrash(top)).isTrue();
    assertThat(files.delete(trash.getCurrentTrashDir(top).getParent(), true)).isTrue();
  }

  @Test
  void fileContextChoosesANameAsHdfsDoes() throws IOException {
    FileContext context = SharedCluster.fileContext();
    context.mkdir(directory, null, true);
    String name = context.createSnapshot(directory).getName();
    assertThat(name).matches("s\\d{8}-\\d{6}\\.\\d{3}");
    context.renameSnapshot(directory, name, "named");
    context.deleteSnapshot(directory, "named");
    assertThat(context.delete(directory, true)).isTrue();
  }
}
