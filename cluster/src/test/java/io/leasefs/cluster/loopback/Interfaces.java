package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.cluster.SigningClient;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.fuse.Mount;
import io.leasefs.hadoop.LeaseFileSystem;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.permission.FsPermission;

/** The ways in which one user of a secure cluster can change files, through every interface. */
final class Interfaces implements AutoCloseable {
  /** What a way does to its path. It also gets a text, or a second path if its comment says so. */
  enum Effect {
    CREATE,
    MKDIR,
    SYMLINK,
    /** Makes a directory with a small tree in it, by many changes in a row. */
    UNPACK,
    /** Gives a file other content, and keeps the former one. */
    REPLACE,
    /** Gives a file other content, and deletes the former one permanently. */
    CLOBBER,
    /** Changes the bytes of a file in place. */
    EDIT,
    /** Keeps no user out, because a restore would then make its copies private. */
    CHMOD,
    REMOVE_FILE,
    /** Removes a file or a tree with one command. */
    REMOVE,
    /** Removes a file or a tree permanently. */
    DESTROY,
    /** Moves the second path, which may be a tree, to a free name. */
    RENAME,
    /** Moves the second path over a file, which is kept. */
    RENAME_OVER,
    /** Moves the second path over a file, which is deleted permanently. */
    RENAME_CLOBBER,
    /** Exchanges it with the second path. */
    EXCHANGE,
    /** Makes a hard link to the second path. */
    LINK,
    /** Copies the second path, which may be a tree, to a free name. */
    COPY
  }

  interface Call {
    void run(String path, String argument) throws Exception;
  }

  record Way(Effect effect, String name, Call call) {
    boolean isOnMount() {
      return name.startsWith(MOUNT);
    }
  }

  interface Opening {
    Appender open(String path) throws Exception;
  }

  interface Write {
    /** Returns when other clients can read the bytes. */
    void append(byte[] bytes) throws Exception;
  }

  record Opener(String name, Opening opening) {
    boolean isOnMount() {
      return name.startsWith(MOUNT);
    }
  }

  /** A file that stays open for writing. */
  record Appender(Write write, AutoCloseable file) {}

  private static final String MOUNT = "mount";

  /**
   * Linux cannot learn during a rename that another client has moved a directory, so look first.
   */
  private static final String EXCHANGE =
      "python3 -c 'import ctypes, os, sys; a, b = map(os.fsencode, sys.argv[1:]); os.lstat(a); os.lstat(b);"
          + " failed = ctypes.CDLL(None, use_errno=True).renameat2(-100, a, -100, b, 2);"
          + " sys.exit(failed and os.strerror(ctypes.get_errno()))'";

  private final Closer closer = Closer.create();
  private final List<Way> ways = new ArrayList<>();
  private final List<Opener> openers = new ArrayList<>();
  private final List<String> flags;
  private final Shell shell;
  private final LeaseFsConfig config;

  /** The masters need {@code --console-access write}, and the mounts root and libfuse. */
  Interfaces(MiniCluster cluster, Identity user, Path home) throws IOException {
    Credentials credentials = cluster.authority().issue(user);
    config = cluster.clientConfig().withCredentials(credentials);
    String masters =
        cluster.masterAddresses().stream().map(Object::toString).collect(Collectors.joining(","));
    shell = new Shell(Map.of("HOME", home.toString(), "LEASEFS_MASTER", masters));
    flags = credentials.flags();
    try {
      addCommandLine();
      addJava();
      addNio();
      addHadoop(masters, credentials);
      addS3();
      addConsole(cluster, credentials);
      addMount(home.resolve(MOUNT), /* writeBack= */ false);
      addMount(home.resolve(MOUNT + "-write-back"), /* writeBack= */ true);
    } catch (IOException | RuntimeException e) {
      closer.close();
      throw e;
    }
  }

  List<Way> ways(Effect effect) {
    return ways.stream().filter(way -> way.effect == effect).toList();
  }

  List<Opener> openers() {
    return openers;
  }

  LeaseFs connect() {
    return LeaseFs.connect(config);
  }

  /** Runs a command whose arguments contain no spaces. */
  CommandLineRun leasefs(String line) {
    return leasefs(line, "");
  }

  private CommandLineRun leasefs(String line, String input) {
    List<String> words = new ArrayList<>(flags);
    words.addAll(List.of(line.split(" ")));
    return shell.pipe(input.getBytes(UTF_8), words.toArray(String[]::new));
  }

  @Override
  public void close() throws IOException {
    closer.close();
  }

  private void add(Effect effect, String name, Call call) {
    ways.add(new Way(effect, name, call));
  }

  private void addCommandLine() {
    command(Effect.CREATE, "put - $1");
    command(Effect.MKDIR, "mkdir $1");
    command(Effect.SYMLINK, "ln -s $2 $1");
    command(Effect.REPLACE, "put -f - $1");
    command(Effect.EDIT, "append - $1");
    command(Effect.EDIT, "write --offset 0 - $1");
    command(Effect.CHMOD, "chmod 1755 $1");
    command(Effect.REMOVE, "rm -r --yes $1");
    command(Effect.DESTROY, "rm -r --yes --skip-trash $1");
    command(Effect.RENAME, "mv $2 $1");
    command(Effect.RENAME_OVER, "mv -f $2 $1");
    command(Effect.LINK, "ln $2 $1");
    command(Effect.COPY, "cp -r $2 $1");
  }

  private void command(Effect effect, String line) {
    add(
        effect,
        "leasefs " + line,
        (path, other) -> leasefs(line.replace("$1", path).replace("$2", other), other).mustBe(0));
  }

  private void addJava() {
    LeaseFs fs = connect();
    closer.register(fs::close);
    Call put =
        (path, text) -> {
          try (AtomicPut upload = fs.put(path, CreateOptions.DEFAULT, true)) {
            upload.writer().write(UTF_8.encode(text));
            var _ = upload.commit(Optional.empty());
          }
        };
    add(Effect.CREATE, "Java put", put);
    add(Effect.CREATE, "Java create", (path, text) -> write(fs.newOutputStream(path), text));
    add(Effect.MKDIR, "Java mkdir", (path, _) -> fs.mkdir(path));
    add(Effect.SYMLINK, "Java createSymlink", fs::createSymlink);
    add(Effect.REPLACE, "Java put", put);
    add(Effect.EDIT, "Java append", (path, text) -> write(fs.newAppendStream(path), text));
    add(Effect.EDIT, "Java truncate", (path, _) -> fs.truncate(path, 3));
    add(
        Effect.EDIT,
        "Java overwrite",
        (path, text) -> {
          try (LeaseFsChannel channel = fs.newByteChannel(path)) {
            channel.write(UTF_8.encode(text), 0);
          }
        });
    add(Effect.CHMOD, "Java setMode", (path, _) -> fs.setMode(path, 01755));
    add(Effect.REMOVE, "Java delete", (path, _) -> fs.delete(path, true, false));
    add(Effect.RENAME, "Java rename", (path, from) -> fs.rename(from, path, false));
    add(Effect.RENAME_OVER, "Java rename", (path, from) -> fs.rename(from, path, true));
    add(Effect.EXCHANGE, "Java exchange", fs::exchange);
    add(Effect.LINK, "Java createLink", fs::createLink);
    add(Effect.COPY, "Java clone", (path, from) -> fs.clone(from, path));
    openers.add(new Opener("Java", path -> appender(fs.newAppendStream(path))));
  }

  private void addNio() throws IOException {
    FileSystem files =
        closer.register(
            FileSystems.newFileSystem(URI.create("leasefs://test/"), Map.of("config", config)));
    Function<String, Path> at = files::getPath;
    Call write = (path, text) -> Files.writeString(at.apply(path), text);
    Call move = (path, from) -> Files.move(at.apply(from), at.apply(path), REPLACE_EXISTING);
    add(Effect.CREATE, "NIO write", write);
    add(Effect.MKDIR, "NIO createDirectory", (path, _) -> Files.createDirectory(at.apply(path)));
    add(
        Effect.SYMLINK,
        "NIO createSymbolicLink",
        (path, text) -> Files.createSymbolicLink(at.apply(path), at.apply(text)));
    add(Effect.REPLACE, "NIO write", write);
    add(
        Effect.EDIT,
        "NIO overwrite",
        (path, text) -> Files.writeString(at.apply(path), text, WRITE));
    add(
        Effect.CHMOD,
        "NIO setPosixFilePermissions",
        (path, _) ->
            Files.setPosixFilePermissions(
                at.apply(path), PosixFilePermissions.fromString("rwxr-xr-x")));
    add(Effect.REMOVE_FILE, "NIO delete", (path, _) -> Files.delete(at.apply(path)));
    add(Effect.RENAME, "NIO move", move);
    add(Effect.RENAME_OVER, "NIO move", move);
    add(
        Effect.LINK,
        "NIO createLink",
        (path, other) -> Files.createLink(at.apply(path), at.apply(other)));
    openers.add(new Opener("NIO", path -> appender(Files.newOutputStream(at.apply(path), APPEND))));
  }

  private void addHadoop(String masters, Credentials credentials) throws IOException {
    Configuration conf = new Configuration(false);
    conf.set("fs.leasefs.test.masters", masters);
    conf.set("fs.leasefs.tls.cert", credentials.cert().toString());
    conf.set("fs.leasefs.tls.key", credentials.key().toString());
    conf.set("fs.leasefs.tls.ca", credentials.ca().toString());
    LeaseFileSystem files = new LeaseFileSystem();
    files.initialize(URI.create("leasefs://test/"), conf);
    closer.register(files);
    Function<String, org.apache.hadoop.fs.Path> at = org.apache.hadoop.fs.Path::new;
    Call create = (path, text) -> write(files.create(at.apply(path), (short) 1), text);
    Call rename =
        (path, from) -> files.rename(at.apply(from), at.apply(path), Options.Rename.OVERWRITE);
    add(Effect.CREATE, "Hadoop create", create);
    add(Effect.MKDIR, "Hadoop mkdirs", (path, _) -> files.mkdirs(at.apply(path)));
    add(Effect.CLOBBER, "Hadoop create", create);
    add(Effect.EDIT, "Hadoop append", (path, text) -> write(files.append(at.apply(path)), text));
    add(
        Effect.CHMOD,
        "Hadoop setPermission",
        (path, _) -> files.setPermission(at.apply(path), new FsPermission("1755")));
    add(Effect.DESTROY, "Hadoop delete", (path, _) -> files.delete(at.apply(path), true));
    add(Effect.RENAME, "Hadoop rename", rename);
    add(Effect.RENAME_CLOBBER, "Hadoop rename", rename);
    openers.add(
        new Opener(
            "Hadoop",
            path -> {
              FSDataOutputStream out = files.append(at.apply(path));
              Write write =
                  bytes -> {
                    out.write(bytes);
                    out.hflush();
                  };
              return new Appender(write, out);
            }));
  }

  private void addS3() throws IOException {
    AccessKey key = AccessKey.random();
    S3Gateway gateway = S3Gateway.start(GatewayConfig.onLoopback(config, key));
    closer.register(gateway::close);
    SigningClient s3 = new SigningClient(gateway.endpoint(), key);
    Call put = (path, text) -> s3.send("PUT", path, Map.of(), text);
    add(Effect.CREATE, "S3 PUT", put);
    add(Effect.MKDIR, "S3 PUT", (path, _) -> put.run(path + "/", ""));
    add(Effect.REPLACE, "S3 PUT", put);
    add(Effect.REMOVE_FILE, "S3 DELETE", (path, _) -> s3.send("DELETE", path, Map.of(), ""));
  }

  private void addConsole(MiniCluster cluster, Credentials credentials) throws IOException {
    HttpClient https =
        HttpClient.newBuilder()
            .proxy(HttpClient.Builder.NO_PROXY)
            .sslContext(Tls.load(credentials).jdkContext())
            .build();
    closer.register(https::close);
    Call post =
        (page, body) -> {
          URI uri = URI.create("https://" + cluster.leader().fact("admin") + "/console/" + page);
          HttpRequest request =
              HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.ofString(body)).build();
          HttpResponse<String> response = https.send(request, HttpResponse.BodyHandlers.ofString());
          assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        };
    add(
        Effect.REPLACE,
        "console upload",
        (path, text) -> post.run("upload?replace=1&size=" + text.length() + "&path=" + path, text));
    add(
        Effect.REMOVE_FILE,
        "console delete",
        (path, _) -> post.run("change?action=delete&path=" + path, ""));
  }

  /** The scripts run in the mount point, so ".$1" is the path there. */
  private void addMount(Path point, boolean writeBack) throws IOException {
    Files.createDirectory(point);
    Mount mount = Mount.open(config, point, TestMountOptions.of("/", writeBack, false));
    closer.register(mount::close);
    script(point, Effect.CREATE, "echo $2 >.$1");
    script(point, Effect.MKDIR, "mkdir .$1");
    script(point, Effect.SYMLINK, "ln -s $2 .$1");
    script(
        point,
        Effect.UNPACK,
        "mkdir .$1; cd .$1; mkdir x; for n in a b c; do echo $2$n >x/$n; done; mv x a; ln a/a b;"
            + " rm a/c; echo $2 >a/b; ln -s $2 c");
    script(point, Effect.REPLACE, "echo $2 >.$1");
    script(point, Effect.REPLACE, "echo $2 >.$1.new; cp .$1.new .$1; rm .$1.new");
    script(point, Effect.REPLACE, "mv .$1 .$1~; echo $2 >.$1; rm .$1~");
    script(point, Effect.REPLACE, "sed -i 1i$2 .$1");
    script(point, Effect.EDIT, "echo $2 >>.$1");
    script(point, Effect.EDIT, "printf $2 1<>.$1");
    script(point, Effect.CHMOD, "chmod 1755 .$1");
    script(point, Effect.REMOVE, "rm -r .$1");
    script(point, Effect.RENAME, "mv .$2 .$1");
    script(point, Effect.RENAME_OVER, "mv .$2 .$1");
    script(point, Effect.EXCHANGE, EXCHANGE + " .$1 .$2");
    script(point, Effect.LINK, "ln .$2 .$1");
    script(point, Effect.COPY, "cp -a .$2 .$1");
    openers.add(new Opener(point.getFileName().toString(), path -> tee(point + path)));
  }

  private void script(Path point, Effect effect, String script) {
    add(
        effect,
        point.getFileName() + ": " + script.replace(EXCHANGE, "exchange"),
        (path, other) -> {
          Process sh =
              new ProcessBuilder("sh", "-ec", "cd \"$0\"; " + script, point.toString(), path, other)
                  .redirectErrorStream(true)
                  .start();
          String output = sh.inputReader().readAllAsString();
          assertThat(sh.waitFor()).as(output).isZero();
        });
  }

  /** tee writes to its files in order, so the echo follows the write. */
  private static Appender tee(String file) throws IOException {
    Process tee = new ProcessBuilder("tee", "-a", file, "/dev/stderr").start();
    Write write =
        bytes -> {
          tee.getOutputStream().write(bytes);
          tee.getOutputStream().flush();
          assertThat(tee.getErrorStream().readNBytes(bytes.length)).isEqualTo(bytes);
          // The file may have another name by now. It is the first that tee has opened.
          String descriptor = "/proc/" + tee.pid() + "/fd/3";
          assertThat(new ProcessBuilder("sync", descriptor).start().waitFor()).isZero();
        };
    return new Appender(
        write,
        () -> {
          tee.getOutputStream().close();
          assertThat(tee.waitFor()).isZero();
        });
  }

  private static Appender appender(OutputStream out) {
    Write write =
        bytes -> {
          out.write(bytes);
          out.flush();
        };
    return new Appender(write, out);
  }

  private static void write(OutputStream out, String text) throws IOException {
    try (out) {
      out.write(text.getBytes(UTF_8));
    }
  }
}
