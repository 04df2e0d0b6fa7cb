package io.leasefs.testkit.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.ObjectVersions;
import io.leasefs.client.copy.Moves;
import io.leasefs.common.api.PathChange.Rename;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.testkit.LeaseFsExtension;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Uses versioned and locked buckets through the Java client and {@code java.nio.file}. */
@Tag("slow")
class VersionedBucketsTest {
  @RegisterExtension
  static final LeaseFsExtension LEASEFS =
      new LeaseFsExtension(1, "--replication", "1", "--chunk-size", "1MiB");

  private LeaseFs fs;
  private ObjectVersions versions;
  private Path root;
  private String bucket;
  private String outside;

  @BeforeEach
  void createBucket(MiniCluster mini, TestInfo test) {
    fs = mini.connect();
    versions = fs.versions();
    root = Path.of(URI.create("leasefs://" + mini.masterAddress() + "/"));
    bucket = "/" + test.getTestMethod().orElseThrow().getName();
    outside = bucket + "-outside";
    fs.mkdir(bucket);
    fs.mkdir(outside);
    versions.setState(bucket, Versioning.State.ENABLED);
  }

  @AfterEach
  void close() throws IOException {
    fs.close();
    root.getFileSystem().close();
  }

  @Test
  void deletingAMarkerBringsBackTheFileAndItsDirectories() throws IOException {
    String path = bucket + "/a/b/file";
    fs.mkdirs(bucket + "/a/b");
    VersionId first = put(path, "one").versionId();
    VersionId second = put(path, "two").versionId();
    fs.delete(bucket + "/a", true, true);
    ObjectVersion marker = versions.find(path, Optional.empty()).orElseThrow();
    assertThat(marker.marker()).isTrue();
    assertThat(all()).extracting(ObjectVersion::id).containsExactly(marker.id(), second, first);
    assertThat(read(path, first)).isEqualTo("one");

    assertThat(versions.delete(path, marker.id(), false)).isTrue();
    assertThat(versions.delete(path, marker.id(), false)).isFalse();
    assertThat(fs.stat(path).versionId()).isEqualTo(second);
    assertThat(root.resolve(path)).hasContent("two");
  }

  @Test
  void largeTreeIsDeletedInPartsAndListedInPages() {
    int files = 1_100;
    fs.mkdirs(bucket + "/tree/large");
    fs.mkdirs(bucket + "/tree/small");
    put(bucket + "/tree/small/file", "small");
    try (BulkWriter writer = fs.bulkWriter()) {
      for (int i = 0; i < files; i++) {
        var _ =
            writer.put(
                bucket + "/tree/large/" + i,
                ByteBuffer.allocate(0),
                CreateOptions.DEFAULT,
                false,
                Optional.empty());
      }
    }
    fs.delete(bucket + "/tree", true, false);

    assertThat(fs.entries(bucket)).isEmpty();
    assertThat(all()).filteredOn(ObjectVersion::marker).hasSize(files + 1);
    assertThat(all()).hasSize(2 * (files + 1)).doesNotHaveDuplicates();
    ObjectVersions.Page page = versions.listOld(bucket, "", "", "", Optional.empty(), 1_001);
    assertThat(page.versions()).hasSize(1_001);
    assertThat(page.more()).isTrue();
    assertThat(versions.listOld(bucket, "tree/", "/", "", Optional.empty(), 9).prefixes())
        .containsExactly("tree/large/", "tree/small/");
    assertRefused(ErrorReason.HAS_VERSIONS, () -> fs.delete(bucket, true, true));
  }

  @Test
  void moveOutOfABucketKeepsAttributesAndVersions() throws IOException {
    fs.mkdir(bucket + "/tree/private", true, 0700);
    String path = bucket + "/tree/private/file";
    VersionId id = put(path, "content").versionId();
    fs.setXattr(path, "user.note", new byte[] {7});
    FileStatus before = fs.setMode(path, 0664);
    fs.createSymlink(bucket + "/tree/link", "private/file");
    Instant directoryTime = fs.stat(bucket + "/tree").modifiedTime();
    Path source = root.resolve(bucket + "/tree");
    Path target = root.resolve(outside + "/tree");

    assertRefused(ErrorReason.MUST_COPY, () -> fs.rename(path, outside + "/file", false));
    assertThatThrownBy(() -> Files.move(source, target, ATOMIC_MOVE))
        .isInstanceOf(AtomicMoveNotSupportedException.class);
    Files.move(source, target);

    assertThat(source).doesNotExist();
    assertThat(target.resolve("link")).isSymbolicLink().hasContent("content");
    FileStatus after = fs.stat(outside + "/tree/private/file");
    assertThat(after.mode()).isEqualTo(0664);
    assertThat(after.modifiedTime()).isEqualTo(before.modifiedTime());
    assertThat(after.details().xattrs().names()).containsExactly("user.note");
    assertThat(after.versionId()).isEqualTo(VersionId.NULL);
    assertThat(fs.stat(outside + "/tree").modifiedTime()).isEqualTo(directoryTime);
    assertThat(read(path, id)).isEqualTo("content");
  }

  @Test
  void moveThatFailsKeepsTheOriginal() throws IOException {
    Moves moves = new Moves(fs);
    String path = bucket + "/private/file";
    fs.mkdir(bucket + "/private", false, 0700);
    put(path, "new");
    put(outside + "/file", "old");
    assertThatThrownBy(() -> moves.move(path, outside + "/file", Rename.Mode.NO_REPLACE))
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ALREADY_EXISTS));
    try (FileWriter _ = fs.append(path)) {
      assertThatThrownBy(() -> moves.move(path, outside + "/file", Rename.Mode.REPLACE))
          .isInstanceOfSatisfying(
              LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.FILE_IN_USE));
    }
    assertThatThrownBy(() -> moves.move(bucket, outside + "/all", Rename.Mode.NO_REPLACE))
        .isInstanceOf(LeaseFsException.class);
    assertThat(root.resolve(path)).hasContent("new");
    assertThat(root.resolve(outside + "/file")).hasContent("old");

    Files.move(root.resolve(path), root.resolve(outside + "/file"), REPLACE_EXISTING);
    assertThat(root.resolve(outside + "/file")).hasContent("new");
    assertThat(fs.stat(outside + "/file").mode()).isEqualTo(0644);
  }

  @Test
  void lockedFileCanBeMovedButNotWritten() throws IOException {
    versions.enableLock(bucket, Optional.empty());
    String path = bucket + "/file";
    Retention hour = new Retention(RetentionMode.COMPLIANCE, Instant.now().plusSeconds(3600));
    ObjectLock lock = new ObjectLock(Optional.of(hour), false);
    FileStatus locked = put(path, "locked", PublishOptions.NONE.withLock(lock));
    assertThat(locked.objectLock()).isEqualTo(lock);

    assertThatThrownBy(() -> Files.newOutputStream(root.resolve(path)))
        .isInstanceOf(AccessDeniedException.class);
    Files.move(root.resolve(path), root.resolve(bucket + "/moved"));
    assertThat(root.resolve(bucket + "/moved")).hasContent("locked");
    assertRefused(ErrorReason.OBJECT_LOCKED, () -> versions.delete(path, locked.versionId(), true));
    assertThat(read(path, locked.versionId())).isEqualTo("locked");
  }

  @Test
  void defaultRetentionBeginsOnlyAtTheClose() throws Exception {
    versions.enableLock(
        bucket,
        Optional.of(new DefaultRetention(RetentionMode.GOVERNANCE, 1, DefaultRetention.Unit.DAYS)));
    try (OutputStream out = Files.newOutputStream(root.resolve(bucket + "/stream"))) {
      out.write(new byte[10]);
      out.flush();
      assertThat(fs.stat(bucket + "/stream").objectLock()).isEqualTo(ObjectLock.NONE);
      out.write(new byte[10]);
    }
    // Elsewhere, such a long run of writes makes the channel change to another kind of writer.
    try (FileChannel channel =
        FileChannel.open(
            root.resolve(bucket + "/channel"),
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.WRITE)) {
      for (int i = 0; i < 10; i++) {
        channel.write(ByteBuffer.allocate(1 << 20));
      }
      channel.write(ByteBuffer.allocate(1), 0);
    }
    assertThat(fs.entries(bucket))
        .extracting(FileStatus::lengthBytes)
        .containsExactly(10L << 20, 20L);
    for (FileStatus file : fs.entries(bucket)) {
      String path = file.path().text();
      assertRefused(ErrorReason.OBJECT_LOCKED, () -> fs.append(path).close());
      // A lock holds from the close, but the status shows it only once the chunks are sealed.
      for (int i = 0; i < 600 && fs.stat(path).objectLock().isNone(); i++) {
        Thread.sleep(50);
      }
      assertThat(fs.stat(path).objectLock().retention()).isPresent();
    }
  }

  private FileStatus put(String path, String content) {
    return put(path, content, PublishOptions.NONE);
  }

  private FileStatus put(String path, String content, PublishOptions options) {
    try (AtomicPut put = fs.put(path, CreateOptions.DEFAULT, true)) {
      put.writer().write(content.getBytes(UTF_8));
      return put.commit(Optional.empty(), options);
    }
  }

  private String read(String path, VersionId id) throws IOException {
    FileStatus version = versions.find(path, Optional.of(id)).orElseThrow().status();
    try (var in = fs.newInputStream(FilePath.ofId(version.id()).text())) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private List<ObjectVersion> all() {
    return versions.listOld(bucket, "", "", "", Optional.empty(), Integer.MAX_VALUE).versions();
  }

  private static void assertRefused(ErrorReason reason, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }
}
