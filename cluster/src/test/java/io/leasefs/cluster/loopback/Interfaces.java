package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.cluster.SigningClient;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.fuse.fs.LocalOwner;
import io.leasefs.fuse.kernel.Operations;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Options;

/** The interfaces through which one user of a secure cluster can change files. */
public final class Interfaces implements AutoCloseable {
  /** One interface. The directories must exist. */
  public interface Editor {
    /** Whether what it deletes or replaces goes to the trash. */
    default boolean usesTrash() {
      return true;
    }

    void put(String path, String content) throws Exception;

    void rename(String from, String to) throws Exception;

    void delete(String path) throws Exception;
  }

  private final Closer closer = Closer.create();
  private final List<Editor> all;
  private final Mount mount;

  /** The master needs {@code --console-access write}. */
  public Interfaces(MiniCluster cluster, Identity user, Path home) throws IOException {
    Credentials credentials = cluster.authority().issue(user);
    LeaseFsConfig config = cluster.clientConfig().withCredentials(credentials);
    String master = cluster.masterAddress().toString();
    LeaseFs client = LeaseFs.connect(config);
    closer.register(client::close);
    KernelStandIn kernel =
        new KernelStandIn(config, Optional.of(user), false, "/", LocalOwner.DEFAULT);
    closer.register(kernel::close);
    AccessKey key = AccessKey.random();
    S3Gateway gateway = S3Gateway.start(GatewayConfig.onLoopback(config, key));
    closer.register(gateway::close);
    URI uri = URI.create("leasefs://" + master + "/");
    List<String> flags = new ArrayList<>(credentials.flags());
    flags.addAll(List.of("-m", master));
    HttpClient https =
        HttpClient.newBuilder().sslContext(Tls.load(credentials).jdkContext()).build();
    closer.register(https::close);
    mount = new Mount(kernel);
    all =
        List.of(
            new Client(client),
            new CommandLine(new Shell(Map.of("HOME", home.toString())), flags),
            new Nio(closer.register(FileSystems.newFileSystem(uri, Map.of("config", config)))),
            new S3(new SigningClient(gateway.endpoint(), key)),
            new Console(https, cluster.master().fact("admin")),
            new Hadoop(closer.register(Hadoop.connect(uri, credentials))),
            mount);
  }

  public List<Editor> all() {
    return all;
  }

  /** Its {@link Editor#delete} also removes an empty directory. */
  public Editor mount() {
    return mount;
  }

  @Override
  public void close() throws IOException {
    closer.close();
  }

  private record Client(LeaseFs fs) implements Editor {
    @Override
    public void put(String path, String content) {
      try (AtomicPut put = fs.put(path, CreateOptions.DEFAULT, true)) {
        put.writer().write(UTF_8.encode(content));
        var _ = put.commit(Optional.empty());
      }
    }

    @Override
    public void rename(String from, String to) {
      fs.rename(from, to, true);
    }

    @Override
    public void delete(String path) {
      fs.delete(path);
    }
  }

  private record CommandLine(Shell shell, List<String> flags) implements Editor {
    @Override
    public void put(String path, String content) {
      run(content, "put", "-f", "-", path);
    }

    @Override
    public void rename(String from, String to) {
      run("", "mv", "-f", from, to);
    }

    @Override
    public void delete(String path) {
      run("", "rm", path);
    }

    private void run(String input, String... command) {
      List<String> line = new ArrayList<>(flags);
      line.addAll(List.of(command));
      shell.pipe(input.getBytes(UTF_8), line.toArray(String[]::new)).mustBe(0);
    }
  }

  private record Nio(FileSystem files) implements Editor {
    @Override
    public void put(String path, String content) throws IOException {
      Files.writeString(files.getPath(path + ".new"), content);
      rename(path + ".new", path);
    }

    @Override
    public void rename(String from, String to) throws IOException {
      Files.move(files.getPath(from), files.getPath(to), REPLACE_EXISTING);
    }

    @Override
    public void delete(String path) throws IOException {
      Files.delete(files.getPath(path));
    }
  }

  private record S3(SigningClient s3) implements Editor {
    @Override
    public void put(String path, String content) throws Exception {
      s3.send("PUT", path, Map.of(), content);
    }

    @Override
    public void rename(String from, String to) throws Exception {
      put(to, s3.get(from, Map.of()).body());
      delete(from);
    }

    @Override
    public void delete(String path) throws Exception {
      s3.send("DELETE", path, Map.of(), "");
    }
  }

  /** The console has no rename, so a user downloads the file and uploads it again. */
  private record Console(HttpClient https, String address) implements Editor {
    @Override
    public void put(String path, String content) throws Exception {
      int size = content.getBytes(UTF_8).length;
      send("POST", "upload?replace=1&size=" + size + "&path=" + path, content);
    }

    @Override
    public void rename(String from, String to) throws Exception {
      put(to, send("GET", "download?path=" + from, ""));
      delete(from);
    }

    @Override
    public void delete(String path) throws Exception {
      send("POST", "change?action=delete&path=" + path, "");
    }

    private String send(String method, String page, String body) throws Exception {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("https://" + address + "/console/" + page))
              .method(method, HttpRequest.BodyPublishers.ofString(body))
              .build();
      HttpResponse<String> response = https.send(request, HttpResponse.BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
      return response.body();
    }
  }

  private record Hadoop(LeaseFileSystem files) implements Editor {
    static LeaseFileSystem connect(URI uri, Credentials credentials) throws IOException {
      Configuration conf = new Configuration(false);
      conf.set("fs.leasefs.tls.cert", credentials.cert().toString());
      conf.set("fs.leasefs.tls.key", credentials.key().toString());
      conf.set("fs.leasefs.tls.ca", credentials.ca().toString());
      LeaseFileSystem files = new LeaseFileSystem();
      files.initialize(uri, conf);
      return files;
    }

    @Override
    public boolean usesTrash() {
      return false;
    }

    @Override
    public void put(String path, String content) throws IOException {
      try (OutputStream out = files.create(hadoopPath(path), (short) 1)) {
        out.write(content.getBytes(UTF_8));
      }
    }

    @Override
    public void rename(String from, String to) throws IOException {
      files.rename(hadoopPath(from), hadoopPath(to), Options.Rename.OVERWRITE);
    }

    @Override
    public void delete(String path) throws IOException {
      assertThat(files.delete(hadoopPath(path), false)).isTrue();
    }

    private static org.apache.hadoop.fs.Path hadoopPath(String path) {
      return new org.apache.hadoop.fs.Path(path);
    }
  }

  private record Mount(KernelStandIn kernel) implements Editor {
    @Override
    public void put(String path, String content) {
      kernel.put(parent(path), name(path) + ".new", content);
      rename(path + ".new", path);
    }

    @Override
    public void rename(String from, String to) {
      kernel.fs.lookUp(parent(from), name(from));
      kernel.fs.rename(parent(from), name(from), parent(to), name(to), true);
    }

    @Override
    public void delete(String path) {
      kernel.fs.lookUp(parent(path), name(path));
      kernel.fs.remove(parent(path), name(path)).join();
    }

    private long parent(String path) {
      long inode = Operations.ROOT;
      for (String name : new FilePath(path).parent().names()) {
        inode = kernel.fs.lookUp(inode, name).inode();
      }
      return inode;
    }

    private static String name(String path) {
      return new FilePath(path).name();
    }
  }
}
