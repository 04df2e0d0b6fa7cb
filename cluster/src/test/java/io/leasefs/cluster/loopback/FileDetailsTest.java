package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CacheOptions;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Extended attributes, symbolic links, conditions, paths by id and holds, through the client. */
class FileDetailsTest {
  private static final Xattrs TAG = Xattrs.NONE.with("user.tag", new byte[] {7});

  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs fs = cluster.client();

  @AutoClose
  private final LeaseFs caching =
      LeaseFs.connect(
          LeaseFsConfig.of(cluster.masterAddress().toString())
              .withCache(CacheOptions.named("reader")));

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void groupTakesEffectWhollyOrNotAtAll() {
    FilePath path = FilePath.parse("/group");
    PathChange.At mkdir = new PathChange.Mkdir(false, 0700).at(path);
    PathChange.At missing = new PathChange.RemoveXattr("user.none").at(path);
    assertThatThrownBy(() -> fs.tryAtomically(List.of(mkdir, missing)))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            e -> assertThat(e.reason()).isEqualTo(ErrorReason.NO_SUCH_XATTR));
    PathChange.At delete = new PathChange.Delete(false, true, false).at(path);
    assertThatThrownBy(() -> fs.tryAtomically(List.of(delete, mkdir)))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT));
    assertThat(caching.exists("/group")).isFalse();

    PathChange.At tag = new PathChange.SetXattr(TAG, true, true).at(path);
    assertThat(fs.tryAtomically(List.of(mkdir, tag)).orElseThrow()).hasSize(2);
    assertThat(caching.stat("/group").details().xattrs()).isEqualTo(TAG);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100, 300_000})
  void putPublishesAttributesAndChecksItsCondition(int length) {
    String path = "/put-" + length;
    FileStatus first = put(path, length, PublishOptions.NONE.withXattrs(TAG));
    assertThat(first.details().contentVersion()).isZero();
    assertThat(fs.stat(path).details().xattrs()).isEqualTo(TAG);
    assertThat(fs.list(path, "", 1).getFirst().details().xattrs()).isEqualTo(TAG);

    PublishOptions ifFirst = PublishOptions.NONE.ifUnchanged(first).withSkipTrash(true);
    FileStatus second = put(path, length, ifFirst);
    fails(ErrorReason.CONDITION_FAILED, () -> put(path, length, ifFirst));
    assertThat(fs.stat(path).id()).isEqualTo(second.id());
    assertThat(fs.trash()).noneMatch(entry -> entry.path().text().equals(path));
  }

  @Test
  void oneOfManyConditionalPutsWins() {
    PublishOptions options = PublishOptions.NONE.ifUnchanged(put("/race", 1, PublishOptions.NONE));
    List<CompletableFuture<FileStatus>> puts;
    try (BulkWriter writer = fs.bulkWriter()) {
      puts =
          IntStream.range(0, 16)
              .mapToObj(i ->
                  writer.put(
                      "/race",
                      ByteBuffer.allocate(i),
                      CreateOptions.DEFAULT,
                      true,
                      Optional.empty(),
                      options))
              .toList();
    }
    assertThat(puts).filteredOn(put -> !put.isCompletedExceptionally()).hasSize(1);
  }

  @Test
  void changesByIdRevokeTheCacheLeasesOfThePath() {
    String directory = FilePath.ofId(fs.mkdir("/cached").id()).text();
    assertThat(caching.exists("/cached/link")).isFalse();
    String link = FilePath.ofId(fs.createSymlink(directory + "/link", "../x").id()).text();
    assertThat(caching.stat("/cached/link").details().linkTarget()).contains("../x");
    fs.setXattr(link, "user.tag", new byte[] {7});
    assertThat(caching.stat("/cached/link").details().xattrs()).isEqualTo(TAG);
    fs.removeXattr(link, "user.tag");
    assertThat(caching.stat(link).details().xattrs()).isEqualTo(Xattrs.NONE);
    fails(ErrorReason.NO_SUCH_XATTR, () -> fs.removeXattr(link, "user.tag"));
    fails(ErrorReason.IS_A_SYMLINK, () -> fs.open("/cached/link"));
    fails(ErrorReason.IS_A_SYMLINK, () -> caching.open("/cached/link"));
    fs.delete(link);
    assertThat(caching.exists("/cached/link")).isFalse();
  }

  @Test
  void heldFileIsWrittenAndReadAfterItsDeletion() throws IOException {
    FileStatus file = put("/held", 3, PublishOptions.NONE);
    String byId = FilePath.ofId(file.id()).text();
    fs.hold(file.id());
    fs.delete("/held", false, true);
    try (FileWriter writer = fs.append(byId)) {
      writer.write(2);
    }
    try (LeaseFsChannel channel = fs.newByteChannel(byId)) {
      channel.write(ByteBuffer.wrap(new byte[] {3}), 0);
    }
    assertThat(read(byId)).containsExactly(3, 1, 1, 2);
    fs.release(file.id());
    assertThat(fs.exists(byId)).isFalse();
  }

  @Test
  void extendAppendsZerosAndNeverShortens() throws IOException {
    put("/grown", 2, PublishOptions.NONE);
    fs.extend("/grown", 1_200_000);
    fs.extend("/grown", 5);
    assertThat(read("/grown")).isEqualTo(Arrays.copyOf(new byte[] {1, 1}, 1_200_000));
  }

  private FileStatus put(String path, int length, PublishOptions options) {
    byte[] ones = new byte[length];
    Arrays.fill(ones, (byte) 1);
    try (AtomicPut put = fs.put(path, CreateOptions.DEFAULT, true)) {
      put.writer().write(ones);
      return put.commit(Optional.empty(), options);
    }
  }

  private byte[] read(String path) throws IOException {
    try (InputStream in = fs.newInputStream(path)) {
      return in.readAllBytes();
    }
  }

  private static void fails(ErrorReason reason, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }
}
