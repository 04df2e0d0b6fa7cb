package io.leasefs.testkit.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclSpec;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.testkit.LeaseFsExtension;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.nio.RandomFileOperations.Operation;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Uses {@code java.nio.file} on a cluster with one chunkserver and chunks of 1 MiB. */
@Tag("slow")
class FileSystemProviderTest {
  @RegisterExtension
  static final LeaseFsExtension LEASEFS =
      new LeaseFsExtension(1, "--replication", "1", "--chunk-size", "1MiB");

  private URI cluster;
  private Path directory;

  @BeforeEach
  void createDirectory(MiniCluster mini, TestInfo test) throws IOException {
    cluster = URI.create("leasefs://" + mini.masterAddress() + "/");
    directory =
        Files.createDirectory(
            Path.of(cluster.resolve(test.getTestMethod().orElseThrow().getName())));
  }

  @AfterEach
  void close() throws IOException {
    directory.getFileSystem().close();
  }

  @Test
  void hardLinksShareContentAndExactTimes() throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "old");
    Path link = Files.createLink(directory.resolve("link"), file);
    Files.writeString(link, "new");
    FileTime modified = FileTime.from(Instant.ofEpochSecond(-5, 123_456_789));
    Files.setLastModifiedTime(link, modified);
    assertThat(Files.getAttribute(file, "lastAccessTime"))
        .isEqualTo(Files.getAttribute(file, "creationTime"));
    Files.setAttribute(link, "lastAccessTime", FileTime.fromMillis(7));
    assertThat(Files.isSameFile(file, link)).isTrue();
    assertThat(Files.getAttribute(file, "unix:nlink")).isEqualTo(2);
    assertThat(Files.readString(file)).isEqualTo("new");
    assertThat(Files.getLastModifiedTime(file)).isEqualTo(modified);
    assertThat(Files.getAttribute(file, "lastAccessTime")).isEqualTo(FileTime.fromMillis(7));

    Files.newByteChannel(link, StandardOpenOption.DELETE_ON_CLOSE).close();
    assertThat(link).doesNotExist();
    assertThat(Files.getAttribute(file, "unix:nlink")).isEqualTo(1);
  }

  /** {@code -Dnio.seed=N -Dnio.seeds=COUNT} runs other seeds. */
  @Test
  void randomOperationsHaveTheSameOutcomesAsOnJimfs() throws IOException {
    Configuration unix =
        Configuration.unix().toBuilder()
            .setAttributeViews("basic", "owner", "posix", "user")
            .build();
    long first = Long.getLong("nio.seed", 1);
    Set<String> succeeded = new TreeSet<>();
    Set<String> drawn = new TreeSet<>();
    try (FileSystem jimfs = Jimfs.newFileSystem(unix)) {
      for (long seed = first; seed < first + Long.getLong("nio.seeds", 3); seed++) {
        Path actual = Files.createDirectory(directory.resolve("seed" + seed));
        Path expected = Files.createDirectories(jimfs.getPath(actual.toString()));
        RandomFileOperations operations = new RandomFileOperations(seed);
        for (int step = 0; step < 150; step++) {
          Operation operation = operations.next();
          String before = RandomFileOperations.tree(expected);
          String outcome = RandomFileOperations.outcome(operation.body(), expected);
          String description =
              "seed %d, step %d: %s %s on\n%s"
                  .formatted(seed, step, operation.kind(), operation.arguments(), before);
          assertThat(RandomFileOperations.outcome(operation.body(), actual))
              .as(description)
              .isEqualTo(outcome);
          if (step % 10 == 9) {
            assertThat(RandomFileOperations.tree(actual))
                .as(description)
                .isEqualTo(RandomFileOperations.tree(expected));
          }
          drawn.add(operation.kind());
          if (!outcome.startsWith("throws")) {
            succeeded.add(operation.kind());
          }
        }
      }
    }
    assertThat(succeeded).isEqualTo(drawn);
  }

  @Test
  void uriAloneIsEnoughToReadAndWrite(LeaseFs client) throws IOException {
    Path file = Files.writeString(directory.resolve("grüße 1%.txt"), "hello\n");
    assertThat(Files.readString(Path.of(URI.create(file.toUri().toString())))).isEqualTo("hello\n");
    assertThat(client.stat(file.toString()).lengthBytes()).isEqualTo(6);
  }

  @Test
  void timeThatIsSetAfterTheLastWriteSurvivesTheClose() throws IOException {
    Path file = directory.resolve("file");
    FileTime chosen = FileTime.fromMillis(5_000);
    for (var mode : List.of(CREATE, WRITE, APPEND)) {
      try (FileChannel channel = FileChannel.open(file, WRITE, mode)) {
        channel.write(ByteBuffer.allocate(3));
        Files.setLastModifiedTime(file, chosen);
      }
      assertThat(Files.getLastModifiedTime(file)).as("%s", mode).isEqualTo(chosen);
    }
  }

  @Test
  void truncationSetsTheTimeOfAnEmptyFile() throws IOException {
    FileTime old = FileTime.fromMillis(5_000);
    Path stamp = Files.setLastModifiedTime(Files.createFile(directory.resolve("stamp")), old);

    Files.write(stamp, new byte[0]);

    assertThat(Files.getLastModifiedTime(stamp)).isGreaterThan(old);
  }

  @Test
  void fileOfSeveralChunksIsCopiedInAndOut(@TempDir Path local) throws IOException {
    byte[] bytes = new byte[(5 << 20) / 2];
    new Random(1).nextBytes(bytes);
    Path original =
        Files.setLastModifiedTime(
            Files.write(local.resolve("in"), bytes), FileTime.fromMillis(86_400_000));

    Path uploaded = Files.copy(original, directory.resolve("a"), COPY_ATTRIBUTES);
    Path copy = Files.copy(uploaded, directory.resolve("b"), COPY_ATTRIBUTES);
    try (FileChannel channel = FileChannel.open(uploaded, WRITE)) {
      channel.write(ByteBuffer.allocate(100), (1 << 20) - 50);
    }
    Path downloaded = Files.move(copy, local.resolve("out"));

    assertThat(Files.mismatch(downloaded, original)).isEqualTo(-1);
    assertThat(Files.mismatch(uploaded, original)).isEqualTo((1 << 20) - 50);
    assertThat(Files.getLastModifiedTime(downloaded).toMillis()).isEqualTo(86_400_000);
    assertThat(Files.notExists(copy)).isTrue();
  }

  @Test
  void copyIsOpenToNobodyWhomTheReplacedFileKeptOut(LeaseFs client) throws IOException {
    Path cloned = Files.writeString(directory.resolve("cloned"), "new");
    Path streamed = Files.writeString(directory.resolve("streamed"), "new");
    client.setXattr(streamed.toString(), "user.tag", new byte[1]);
    Path target = Files.createFile(directory.resolve("target"));
    String name = target.toString();

    for (String ofDirectory : List.of("o::rx", "d:u:eve:r")) {
      client.editAcl(
          client.stat(directory.toString()),
          entry -> AclSpec.parse(ofDirectory).addTo(entry.acl(), entry.mode()));
      for (String acl : List.of("u::rw,g::-,o::-", "u::rw,g::r,o::-", "u::rw,u:eve:-,g::r,o::r")) {
        for (Path source : List.of(cloned, streamed)) {
          FileStatus before = client.setAcl(name, Acl.parse(acl));
          Files.copy(source, target, REPLACE_EXISTING);
          assertThat(client.stat(name))
              .extracting(FileStatus::mode, FileStatus::acl)
              .containsExactly(before.mode(), before.acl());
        }
      }
    }

    client.setMode(cloned.toString(), 04755);
    Files.copy(cloned, target, REPLACE_EXISTING, COPY_ATTRIBUTES);
    assertThat(client.stat(name).mode()).isEqualTo(04755);
    Files.copy(cloned, directory.resolve("plain"));
    assertThat(client.stat(directory + "/plain").mode()).isEqualTo(0755);
  }

  @Test
  void copySharesChunksOnlyIfThatChangesNothingElse(LeaseFs client) throws IOException {
    Path source = Files.writeString(directory.resolve("source"), "text");
    Path clone = Files.copy(source, directory.resolve("clone"));
    Files.setAttribute(source, "user:a", new byte[1]);
    Path plain = Files.copy(source, directory.resolve("plain"));

    ChunkHandle shared = client.layout(source.toString()).chunks().getFirst().handle();
    assertThat(client.layout(clone.toString()).chunks().getFirst().handle()).isEqualTo(shared);
    assertThat(client.layout(plain.toString()).chunks().getFirst().handle()).isNotEqualTo(shared);
    assertThat(Files.readAttributes(plain, "user:*")).isEmpty();
  }

  @Test
  void copyOfAFileThatCannotBeSharedAgainCopiesItsBytes(LeaseFs client) throws IOException {
    Path tree = Files.createDirectory(directory.resolve("tree"));
    Path template = Files.writeString(tree.resolve("template"), "hello");
    // Each round multiplies the files that share the chunk by ten, up to the limit of 10,000.
    for (int round = 0; round < 4; round++) {
      Path clones = Files.createDirectory(directory.resolve("clones"));
      for (int i = 0; i < 9; i++) {
        client.clone(tree.toString(), clones + "/" + i);
      }
      Files.move(clones, tree.resolve("round" + round));
    }
    for (int i = 0; i < 3; i++) {
      assertThat(Files.copy(template, directory.resolve("copy" + i))).hasContent("hello");
    }
    assertThatThrownBy(() -> client.clone(template.toString(), directory + "/clone"))
        .hasMessageContaining("already has");
    client.delete(tree.toString(), true, true);
  }

  @Test
  void snapshotIsReadLikeAnyDirectory(LeaseFs client) throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "old");
    client.snapshots().create(directory.toString(), "s");
    Files.writeString(file, "new");
    Path old = directory.resolve(".snapshot/s/file");

    assertThatThrownBy(() -> Files.writeString(old, "x")).isInstanceOf(AccessDeniedException.class);
    assertThat(Files.readString(Files.copy(old, file, REPLACE_EXISTING))).isEqualTo("old");
  }

  @Test
  void standbyIsReadOnly(LeaseFs client) throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "old");
    var mirrors = new RoutedMirrors(InternalAccess.files(client).router());
    var peer = new MirrorApi.Peer("main", new FilePath(directory.toString()));
    var pair =
        new MirrorStep.Pair("pair", MirrorApi.Role.STANDBY, peer, new MirrorApi.Settings(0, 0));
    MirrorApi.State standby = LeaseFs.join(mirrors.pair(peer.directory(), pair)).state();
    try {
      assertThat(Files.isWritable(file)).isFalse();
      assertThatThrownBy(() -> Files.writeString(file, "x"))
          .isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> Files.delete(file)).isInstanceOf(AccessDeniedException.class);
      assertThat(Files.readString(file)).isEqualTo("old");
    } finally {
      LeaseFs.join(mirrors.end(standby));
    }
  }

  @Test
  void zipFileSystemWorksOnTop() throws IOException {
    Path archive = directory.resolve("a.zip");
    for (String name : List.of("one", "two")) {
      try (FileSystem zip = FileSystems.newFileSystem(archive, Map.of("create", "true"))) {
        Files.writeString(zip.getPath(name), name);
      }
    }
    try (FileSystem zip = FileSystems.newFileSystem(archive)) {
      assertThat(Files.readString(zip.getPath("one")) + Files.readString(zip.getPath("two")))
          .isEqualTo("onetwo");
    }
  }

  @Test
  void atomicMoveReplacesOnlyItsOwnKindAndOnlyInOneFileSystem(MiniCluster mini) throws IOException {
    Path source = Files.writeString(directory.resolve("new"), "new");
    Path target = Files.writeString(directory.resolve("old"), "old");
    Path empty = Files.createDirectory(directory.resolve("empty"));
    assertThatThrownBy(() -> Files.move(source, empty, ATOMIC_MOVE))
        .isExactlyInstanceOf(FileSystemException.class);
    Files.move(source, target, ATOMIC_MOVE);
    assertThat(Files.readString(target)).isEqualTo("new");

    try (FileSystem second = open(mini, Map.of())) {
      Path alias = second.getPath(target.toString());
      assertThat(Files.isSameFile(target, alias)).isTrue();
      assertThatThrownBy(() -> Files.move(target, alias, ATOMIC_MOVE))
          .isInstanceOf(AtomicMoveNotSupportedException.class);
      Files.move(target, alias, REPLACE_EXISTING);
      Files.move(target, alias.resolveSibling("moved"));
    }
    assertThat(Files.readString(directory.resolve("moved"))).isEqualTo("new");
    assertThat(Files.notExists(target)).isTrue();
  }

  @Test
  void deletedAndReplacedFilesGoToTheTrashUnlessDisabled(LeaseFs client, MiniCluster mini)
      throws IOException {
    deleteAndReplace(Files.createDirectory(directory.resolve("on")));
    try (FileSystem second = open(mini, Map.of("trash", false))) {
      deleteAndReplace(Files.createDirectory(second.getPath(directory + "/off")));
    }
    assertThat(
            client.trash().stream()
                .map(entry -> entry.path().text())
                .filter(path -> path.startsWith(directory + "/")))
        .containsExactlyInAnyOrder(
            directory + "/on/deleted", directory + "/on/movedOver", directory + "/on/copiedOver");
  }

  private static void deleteAndReplace(Path in) throws IOException {
    Files.delete(Files.createFile(in.resolve("deleted")));
    Path source = Files.createFile(in.resolve("source"));
    Files.copy(source, Files.createFile(in.resolve("copiedOver")), REPLACE_EXISTING);
    Files.move(source, Files.createFile(in.resolve("movedOver")), REPLACE_EXISTING);
    FileChannel.open(in.resolve("temporary"), CREATE, WRITE, DELETE_ON_CLOSE).close();
    assertThat(Files.notExists(in.resolve("temporary"))).isTrue();
  }

  @Test
  void closingTheFileSystemFlushesStreamsAndClosesChannels(LeaseFs client) throws IOException {
    OutputStream stream = Files.newOutputStream(directory.resolve("stream"));
    stream.write(new byte[10]);
    FileChannel channel =
        FileChannel.open(directory.resolve("channel"), CREATE, WRITE, DELETE_ON_CLOSE);

    directory.getFileSystem().close();

    assertThat(channel.isOpen()).isFalse();
    assertThatThrownBy(() -> stream.write(1)).isInstanceOf(IOException.class);
    assertThat(client.list(directory.toString(), "", 10))
        .singleElement()
        .satisfies(file -> assertThat(file.lengthBytes()).isEqualTo(10));
  }

  @Test
  void channelsFollowTheirFileThroughARename() throws IOException {
    Path first = directory.resolve("first");
    Path second = directory.resolve("second");
    try (FileChannel random = FileChannel.open(first, CREATE, WRITE, DELETE_ON_CLOSE);
        FileChannel log = FileChannel.open(first, APPEND)) {
      Files.move(first, second);
      Files.writeString(first, "another file");
      random.write(UTF_8.encode("a"), 2);
      log.write(UTF_8.encode("bc"));
      assertThat(log.truncate(4).size()).isEqualTo(4);
      assertThat(Files.readString(second)).isEqualTo("\0\0ab");
    }
    assertThat(Files.notExists(second)).isTrue();
    assertThat(Files.readString(first)).isEqualTo("another file");
  }

  @Test
  void threadsCanFillAFileInAnyOrder() throws Exception {
    Path file = directory.resolve("file");
    try (FileChannel channel = FileChannel.open(file, CREATE, WRITE);
        ExecutorService threads = Executors.newFixedThreadPool(4)) {
      List<Callable<Integer>> writes = new ArrayList<>();
      for (int offset : List.of(5, 2, 7, 0, 3, 6, 1, 4)) {
        writes.add(() -> channel.write(UTF_8.encode("" + offset), offset));
      }
      threads.invokeAll(writes);
    }
    assertThat(Files.readString(file)).isEqualTo("01234567");
  }

  @Test
  void streamsThatReplaceAFileWriteAtTheirOwnPosition(MiniCluster mini) throws IOException {
    Path file = directory.resolve("file");
    try (FileSystem other = otherClient(mini)) {
      // The first round begins with a new file, and the second with an existing one.
      for (int round = 0; round < 2; round++) {
        try (OutputStream first = Files.newOutputStream(file);
            OutputStream second = Files.newOutputStream(other.getPath(file.toString()))) {
          first.write("AAAA".getBytes(StandardCharsets.UTF_8));
          first.flush();
          second.write("BB".getBytes(StandardCharsets.UTF_8));
        }
        assertThat(file).hasContent("BBAA");
      }
    }
  }

  @Test
  void directoryCanBeOpenedAndForcedButNotRead() throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
      assertThatThrownBy(() -> channel.read(ByteBuffer.allocate(1)))
          .hasMessageContaining("is a directory");
    }
  }

  private static FileSystem otherClient(MiniCluster mini) throws IOException {
    return FileSystems.newFileSystem(
        URI.create("leasefs://second/"), Map.of("masters", mini.masterAddress().toString()));
  }

  @Test
  void linksAreFollowedUnlessForbiddenOrCircular() throws IOException {
    Path link =
        Files.createSymbolicLink(
            directory.resolve("link"), directory.getFileSystem().getPath("file"));
    Files.writeString(link, "through a dangling link");
    assertThat(Files.readString(directory.resolve("file"))).isEqualTo("through a dangling link");
    assertThatThrownBy(() -> Files.newInputStream(link, NOFOLLOW_LINKS))
        .hasMessage(link + ": is a symbolic link");
    assertThatThrownBy(() -> Files.newOutputStream(link, NOFOLLOW_LINKS))
        .hasMessage(link + ": is a symbolic link");
    Path loop = Files.createSymbolicLink(directory.resolve("loop"), directory.resolve("loop"));
    assertThatThrownBy(() -> Files.readString(loop)).hasMessageContaining("too many levels");
  }

  @Test
  void userViewShowsOnlyTheUserNamespace(LeaseFs client) throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    client.setXattr(file.toString(), "trusted.other", new byte[1]);
    UserDefinedFileAttributeView view =
        Files.getFileAttributeView(file, UserDefinedFileAttributeView.class);
    assertThat(view.write("type", UTF_8.encode("text"))).isEqualTo(4);
    ByteBuffer value = ByteBuffer.allocate(view.size("type"));
    view.read("type", value);

    assertThat(value.array()).asString(UTF_8).isEqualTo("text");
    assertThat(view.list()).containsExactly("type");
    assertThat(client.stat(file.toString()).details().xattrs().names()).contains("user.type");
    assertThatThrownBy(() -> view.read("type", value)).hasMessageContaining("buffer of 4 bytes");
    view.delete("type");
    assertThatThrownBy(() -> view.delete("type")).isExactlyInstanceOf(FileSystemException.class);
    assertThatThrownBy(() -> view.size("type")).isExactlyInstanceOf(FileSystemException.class);
  }

  @Test
  void interruptClosesAChannel() throws IOException {
    try (FileChannel channel = FileChannel.open(directory.resolve("file"), CREATE, WRITE)) {
      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> channel.write(ByteBuffer.allocate(1)))
          .isInstanceOf(ClosedByInterruptException.class);
      assertThat(Thread.interrupted()).isTrue();
      assertThat(channel.isOpen()).isFalse();
    }
  }

  @Test
  void attributesAreFoundByName() throws IOException {
    Path file = Files.createTempFile(directory, "a", ".tmp");
    UserPrincipalLookupService names = file.getFileSystem().getUserPrincipalLookupService();
    assertThat(Files.getOwner(Files.setOwner(file, Files.getOwner(directory))))
        .hasToString("(admin)");
    Files.setOwner(file, names.lookupPrincipalByName("etl"));
    Files.setAttribute(file, "posix:group", names.lookupPrincipalByGroupName("data"));

    assertThat(Files.readAttributes(file, "posix:owner,group,size"))
        .hasToString("{owner=etl, group=data, size=0}");
    assertThat(Files.readAttributes(file, "*")).hasSize(9).containsEntry("isRegularFile", true);

    assertThatThrownBy(() -> Files.getAttribute(file, "owner"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Files.setAttribute(file, "size", 1L))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Files.getAttribute(file, "dos:hidden"))
        .isInstanceOf(UnsupportedOperationException.class);
  }

  @Test
  void watchKeyReportsTheEntriesOfItsDirectoryUntilThatIsGone(LeaseFs client) throws Exception {
    Path watched = Files.createDirectory(directory.resolve("watched"));
    WatchService service = directory.getFileSystem().newWatchService();
    WatchKey key = watched.register(service, ENTRY_DELETE);
    assertThat(watched.register(service, ENTRY_CREATE, ENTRY_MODIFY, ENTRY_DELETE)).isSameAs(key);
    assertThat(key.watchable()).isEqualTo(watched);
    assertThat(service.poll(1, TimeUnit.MILLISECONDS)).isNull();

    Path sub = Files.createDirectory(watched.resolve("sub"));
    Files.move(Files.writeString(sub.resolve("deep"), "1"), watched.resolve("a"));
    Files.move(watched.resolve("a"), watched.resolve("b"));
    Files.writeString(watched.resolve("b"), "2", APPEND);
    // The master seals the chunk after the close has returned, and only then is the file written.
    while (client.stat(watched.resolve("b").toString()).details().beingWritten()) {
      Thread.sleep(10);
    }
    Files.move(watched.resolve("b"), sub.resolve("deep"));
    Files.delete(sub.resolve("deep"));
    Files.delete(sub);
    Files.delete(watched);

    assertThat(eventsUntilInvalid(service))
        .containsExactly(
            "ENTRY_CREATE sub",
            "ENTRY_CREATE a",
            "ENTRY_DELETE a",
            "ENTRY_CREATE b",
            "ENTRY_MODIFY b",
            "ENTRY_DELETE b",
            "ENTRY_DELETE sub");
    assertThat(Files.createDirectory(watched).register(service, ENTRY_CREATE)).isNotSameAs(key);
  }

  @Test
  void watchKeyThatIsNotReadOverflows() throws Exception {
    Path watched = Files.createDirectory(directory.resolve("watched"));
    WatchService service = directory.getFileSystem().newWatchService();
    WatchKey key = watched.register(service, ENTRY_CREATE, ENTRY_DELETE);
    Files.createDirectory(watched.resolve("0"));
    for (int i = 0; i < 600; i++) {
      Files.move(watched.resolve("" + i), watched.resolve("" + (i + 1)));
    }
    Files.move(watched, directory.resolve("elsewhere"));
    while (key.isValid()) {
      Thread.sleep(10);
    }
    assertThat(eventsUntilInvalid(service)).hasSize(1025).endsWith("OVERFLOW null");
  }

  private static List<String> eventsUntilInvalid(WatchService service) throws Exception {
    List<String> events = new ArrayList<>();
    WatchKey key;
    do {
      key = service.poll(1, TimeUnit.MINUTES);
      key.pollEvents().forEach(event -> events.add(event.kind() + " " + event.context()));
    } while (key.reset());
    key.pollEvents().forEach(event -> events.add(event.kind() + " " + event.context()));
    return events;
  }

  @Test
  void watchServiceRefusesWhatItCannotWatchAndClosesWithItsFileSystem(@TempDir Path local)
      throws Exception {
    WatchService service = directory.getFileSystem().newWatchService();
    Path file = Files.createFile(directory.resolve("file"));
    assertThatThrownBy(() -> file.register(service, ENTRY_CREATE))
        .isInstanceOf(NotDirectoryException.class);
    assertThatThrownBy(() -> directory.register(service))
        .isInstanceOf(IllegalArgumentException.class);
    try (WatchService foreign = local.getFileSystem().newWatchService()) {
      assertThatThrownBy(() -> directory.register(foreign, ENTRY_CREATE))
          .isInstanceOf(ProviderMismatchException.class);
    }
    WatchKey cancelled = directory.register(service, ENTRY_DELETE);
    cancelled.cancel();
    WatchKey key = directory.register(service, ENTRY_DELETE);
    Files.delete(file);
    assertThat(service.take()).isSameAs(key);
    assertThat(cancelled.reset()).isFalse();
    assertThat(cancelled.pollEvents()).isEmpty();
    assertThat(key.reset()).isTrue();
    assertThat(service.poll()).as("a key with unread events").isSameAs(key);

    FutureTask<WatchKey> waiting = new FutureTask<>(service::take);
    new Thread(waiting).start();
    directory.getFileSystem().close();
    assertThatThrownBy(waiting::get).hasCauseInstanceOf(ClosedWatchServiceException.class);
    assertThat(key.isValid()).isFalse();
    assertThatThrownBy(() -> directory.register(service, ENTRY_CREATE))
        .isInstanceOf(ClosedWatchServiceException.class);
  }

  @Test
  void storeReportsTheSpaceOfTheCluster() throws IOException {
    FileStore store = Files.getFileStore(directory);
    assertThat(store.type()).isEqualTo("leasefs");
    assertThat(store.getUsableSpace()).isPositive().isLessThanOrEqualTo(store.getTotalSpace());
    assertThat(store.supportsFileAttributeView(PosixFileAttributeView.class)).isTrue();
  }

  @Test
  void quotaFailureKeepsItsErrorCode(LeaseFs client) {
    client.setQuota(directory.toString(), new Quota(10, Quota.UNLIMITED));
    assertThatThrownBy(() -> Files.write(directory.resolve("file"), new byte[100]))
        .isInstanceOf(FileSystemException.class)
        .cause()
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            cause -> assertThat(cause.code()).isEqualTo(ErrorCode.QUOTA_EXCEEDED));
  }

  private static FileSystem open(MiniCluster mini, Map<String, ?> settings) throws IOException {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("masters", mini.masterAddress());
    return FileSystems.newFileSystem(URI.create("leasefs://second/"), all);
  }
}
