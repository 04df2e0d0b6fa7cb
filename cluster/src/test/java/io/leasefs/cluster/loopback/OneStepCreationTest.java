package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.KernelStandIn.EXCLUSIVE;
import static io.leasefs.fuse.kernel.Operations.ROOT;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.blocking.Waits;
import io.leasefs.cluster.SigningClient;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.hadoop.LeaseFileSystem;
import io.leasefs.master.log.ratis.LogDirectory;
import io.leasefs.master.log.ratis.OfflineReplay;
import io.leasefs.master.state.StateView;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.permission.FsPermission;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An entry appears with its final owner, group, mode and type. The tests replay the master's log,
 * and so see every state that any client could have seen.
 */
@Tag("slow")
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class OneStepCreationTest {
  /** No machine has accounts with these numbers, so the numbers are stored. */
  private static final Operations.Caller USER = new Operations.Caller(54321, 54322);

  private static final String NODE = " [system.leasefs.node]";

  enum Route {
    MASTER,
    DELEGATION,
    WRITE_BACK
  }

  @AutoClose private static InProcessCluster cluster;

  @AutoClose private final LeaseFs client = cluster.client();
  private final FilePath top = client.mkdir("/" + UUID.randomUUID()).path();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @ParameterizedTest
  @EnumSource
  void mount(Route route) throws IOException {
    for (boolean setgid : List.of(false, true)) {
      String name = "setgid-" + setgid;
      client.setOwner(client.mkdir(at(name), false, setgid ? 02777 : 0777).path().text(), "a", "b");
      try (KernelStandIn mount = new KernelStandIn(cluster, route == Route.WRITE_BACK)) {
        long dir = mount.fs.lookUp(mount.fs.lookUp(ROOT, top.name()).inode(), name).inode();
        takeRoute(mount, dir, at(name), route);
        mount.fs.release(mount.fs.create(USER, dir, "file", 0600, EXCLUSIVE, 0).opened().handle());
        mount.fs.makeDirectory(USER, dir, "directory", 0750);
        mount.fs.makeSymlink(USER, dir, "link", "file");
        mount.fs.makeNode(USER, dir, "empty", 0100640, 0);
        mount.fs.makeNode(USER, dir, "fifo", 0010600, 0);
        mount.fs.makeNode(USER, dir, "socket", 0140700, 0);
        mount.fs.makeNode(USER, dir, "device", 0020660, 259);
        Operations.Created unnamed = mount.fs.createUnnamed(USER, dir, 0400, EXCLUSIVE);
        mount.fs.link(unnamed.stat().inode(), dir, "unnamed");
        mount.fs.release(unnamed.opened().handle());
      }
      String owner = setgid ? "54321:b " : "54321:54322 ";
      assertThat(history(name))
          .containsAllEntriesOf(
              Map.of(
                  "file", Set.of(owner + "600"),
                  "directory", Set.of(owner + (setgid ? "2750" : "750")),
                  "link", Set.of(owner + "777"),
                  "empty", Set.of(owner + "640"),
                  "fifo", Set.of(owner + "600" + NODE),
                  "socket", Set.of(owner + "700" + NODE),
                  "device", Set.of(owner + "660" + NODE),
                  "unnamed", Set.of(owner + "400")));
    }
  }

  @ParameterizedTest
  @EnumSource
  void whiteoutAppearsAsItsEntryLeaves(Route route) throws IOException {
    client.mkdir(at("to"));
    try (KernelStandIn mount = new KernelStandIn(cluster, route == Route.WRITE_BACK)) {
      long dir = mount.fs.lookUp(mount.fs.lookUp(ROOT, top.name()).inode(), "to").inode();
      takeRoute(mount, dir, at("to"), route);
      mount.put(dir, "first", "moved");
      mount.put(dir, "third", "replaced");
      mount.fs.makeDirectory(KernelStandIn.ME, dir, "directory", 0755);
      assertThat(
              mount.errno(
                  () -> mount.fs.renameWithWhiteout(USER, dir, "first", dir, "third", false)))
          .isEqualTo(Errno.EEXIST);
      mount.fs.renameWithWhiteout(USER, dir, "first", dir, "second", false);
      KernelStandIn.OpenFile replaced = mount.open(dir, "third", KernelStandIn.READ);
      mount.fs.renameWithWhiteout(USER, dir, "second", dir, "third", true);
      mount.fs.renameWithWhiteout(USER, dir, "directory", dir, "elsewhere", true);

      assertThat(mount.read(replaced)).isEqualTo("replaced");
      mount.close(replaced);
      assertThat(mount.get(dir, "third")).isEqualTo("moved");
      assertThat(mount.fs.lookUp(dir, "second").mode()).isEqualTo(0020000);
    }
    String whiteout = "54321:54322 0" + NODE;
    assertThat(history("to"))
        .containsEntry("second", Set.of(": 644", whiteout))
        .containsEntry("directory", Set.of(": 755", whiteout));
    FilePath second = FilePath.parse(at("to/second"));
    List<Boolean> exists = new ArrayList<>();
    replay(view -> exists.add(view.exists(second)));
    assertThat(exists.subList(exists.indexOf(true), exists.size())).containsOnly(true);
    assertThat(client.restore(deleted("to/third")).lengthBytes()).isEqualTo("replaced".length());
  }

  private void takeRoute(KernelStandIn mount, long dir, String path, Route route) {
    if (route == Route.MASTER) {
      Waits.change(mount.delegations.close());
    }
    FileStatus directory = client.stat(path);
    while (route != Route.MASTER && !Waits.join(mount.delegations.settle(directory.id()))) {
      mount.fs.makeDirectory(USER, dir, "early", 0755);
      mount.fs.remove(dir, "early", 0).join();
    }
  }

  @Test
  void mkdirWithAnOwner() throws IOException {
    client.mkdirs(at("to/old"));
    run("mkdir", "--owner", "ann:staff", "--mode", "700", at("to/plain"));
    run("mkdir", "-p", "--owner", "ann:staff", at("to/new"), at("to/old"), at("to/a/b"));

    assertThat(history("to"))
        .isEqualTo(
            Map.of(
                "plain", Set.of("ann:staff 700"),
                "new", Set.of("ann:staff 755"),
                "old", Set.of(": 755", "ann:staff 755"),
                "a", Set.of(": 755"),
                "a/b", Set.of("ann:staff 755")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"never", "always"})
  void cpKeepsOwners(String reflink) throws IOException {
    makeSources();
    run("cp", "-a", "--reflink=" + reflink, at("from"), at("to"));
    run("cp", "-a", "-f", "--reflink=" + reflink, at("from/."), at("to"));

    assertCopied();
    assertThat(client.restore(deleted("to/large")).lengthBytes()).isEqualTo(300_000);
  }

  @Test
  void nioCopiesAttributes() throws IOException {
    makeSources();
    run("setrep", "2", at("from/small")); // It is then copied, and the others are cloned.
    client.mkdir(at("to"));
    try (FileSystem nio = nio()) {
      for (FileStatus entry : client.entries(at("from"))) {
        Files.copy(
            nio.getPath(entry.path().text()),
            nio.getPath(at("to"), entry.path().name()),
            COPY_ATTRIBUTES,
            NOFOLLOW_LINKS);
      }
    }
    assertCopied();
  }

  @Test
  void nioOpensAReadOnlyFile() throws IOException {
    client.mkdir(at("to"));
    var readOnly = PosixFilePermissions.fromString("r--r-----");
    try (FileSystem nio = nio();
        FileChannel file =
            FileChannel.open(
                nio.getPath(at("to/file")),
                Set.of(CREATE_NEW, WRITE),
                PosixFilePermissions.asFileAttribute(readOnly))) {
      file.write(ByteBuffer.allocate(3));
    }
    assertThat(history("to")).isEqualTo(Map.of("file", Set.of(": 440")));
    assertThat(client.stat(at("to/file")).lengthBytes()).isEqualTo(3);
  }

  @Test
  void everyNewDirectoryInheritsTheSetgidBit(@TempDir Path local) throws IOException {
    client.setOwner(client.mkdir(at("to"), false, 02775).path().text(), null, "staff");
    client.mkdirs(at("from/below"));
    var mode = PosixFilePermissions.fromString("rwxr-xr-x");
    Files.setPosixFilePermissions(Files.createDirectory(local.resolve("below")), mode);
    Files.setPosixFilePermissions(local, mode);

    client.mkdirs(at("to/java/below"));
    client.clone(at("from"), at("to/clone"));
    run("cp", "-r", at("from"), at("to/cp"));
    run("put", "-r", local.toString(), at("to/put"));
    run("sync", local.toString(), at("to/sync"));

    assertThat(history("to").values()).hasSize(10).containsOnly(Set.of(":staff 2755"));
  }

  @Test
  void hadoopAndS3() throws Exception {
    client.setOwner(client.mkdir(at("to"), false, 02770).path().text(), null, "staff");
    try (LeaseFileSystem hadoop = new LeaseFileSystem()) {
      hadoop.initialize(uri(), new Configuration(false));
      var file = new org.apache.hadoop.fs.Path(at("to/hadoop/file"));
      hadoop.mkdirs(file.getParent(), new FsPermission("750"));
      hadoop.createFile(file).permission(new FsPermission("400")).build().close();
    }
    AccessKey key = AccessKey.random();
    LeaseFsConfig config = LeaseFsConfig.of(List.of(cluster.masterAddress()));
    try (S3Gateway gateway = S3Gateway.start(GatewayConfig.onLoopback(config, key))) {
      SigningClient s3 = new SigningClient(gateway.endpoint(), key);
      s3.send("PUT", at("to/s3/object"), Map.of(), "content");
      s3.send("PUT", at("to/copy"), Map.of("x-amz-copy-source", at("to/s3/object")), "");
    }
    Map<String, Set<String>> states = history("to");
    assertThat(states)
        .containsEntry("hadoop", Set.of(":staff 2750"))
        .containsEntry("hadoop/file", Set.of(":staff 400"));
    for (String name : List.of("s3", "s3/object", "copy")) {
      assertThat(states.get(name)).as(name).singleElement().asString().startsWith(":staff ");
    }
    assertThat(client.stat(at("to/s3")).mode() & FileMode.SETGID).isNotZero();
  }

  private void makeSources() {
    client.mkdirs(at("from/directory"));
    client.createSymlink(at("from/link"), "small");
    Map.of("empty", 0, "small", 10, "large", 300_000)
        .forEach((name, bytes) -> {
          CreateOptions options = CreateOptions.DEFAULT.withMode(0440);
          try (FileWriter file = client.create(at("from/" + name), options)) {
            file.write(new byte[bytes]);
          }
        });
    client.entries(at("from")).forEach(one -> client.setOwner(one.path().text(), "ann", "staff"));
  }

  private void assertCopied() throws IOException {
    assertThat(history("to"))
        .isEqualTo(
            Map.of(
                "directory", Set.of("ann:staff 755"),
                "link", Set.of("ann:staff 777"),
                "empty", Set.of("ann:staff 440"),
                "small", Set.of("ann:staff 440"),
                "large", Set.of("ann:staff 440")));
    for (String name : List.of("/empty", "/small", "/large")) {
      assertThat(client.checksum(at("to" + name))).isEqualTo(client.checksum(at("from" + name)));
    }
  }

  private String deleted(String name) {
    client.delete(at(name), false, true);
    return at(name);
  }

  /** Every state that each entry below a directory has had, by its relative path. */
  private Map<String, Set<String>> history(String name) throws IOException {
    FilePath directory = FilePath.parse(at(name));
    Map<String, Set<String>> states = new TreeMap<>();
    replay(view -> {
      if (view.exists(directory)) {
        addStates(view, directory, "", states);
      }
    });
    return states;
  }

  private static void replay(Consumer<StateView> observer) throws IOException {
    OfflineReplay.of(LogDirectory.in(cluster.masterFolder()), observer);
  }

  private static void addStates(
      StateView view, FilePath directory, String prefix, Map<String, Set<String>> states) {
    for (FileStatus entry : view.list(directory, "", 100)) {
      String name = prefix + entry.path().name();
      Set<String> xattrs =
          view.access(Optional.empty()).withXattrs(entry).details().xattrs().names();
      states
          .computeIfAbsent(name, _ -> new LinkedHashSet<>())
          .add(
              "%s:%s %o%s"
                  .formatted(
                      entry.owner(),
                      entry.group(),
                      entry.mode(),
                      xattrs.isEmpty() ? "" : " " + xattrs));
      if (entry.isDirectory()) {
        addStates(view, entry.path(), name + "/", states);
      }
    }
  }

  private FileSystem nio() throws IOException {
    return FileSystems.newFileSystem(uri(), Map.of());
  }

  private static URI uri() {
    return URI.create("leasefs://" + cluster.masterAddress() + "/");
  }

  private static void run(String... arguments) {
    cluster.shell().run(arguments).mustBe(0);
  }

  private String at(String name) {
    return top + "/" + name;
  }
}
