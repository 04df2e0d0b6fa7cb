package io.leasefs.hadoop.comparison;

import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.config.Credentials;
import io.leasefs.testkit.FreePorts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A master and three chunkservers on loopback, started by the distribution's own launcher. */
final class LeaseFsCluster implements Cluster {
  private static final String ADMIN = "admin";

  private final Path launcher;
  private final boolean secure;
  private final Processes processes;
  private final String master = FreePorts.next().toString();
  private final LeaseFs client;

  LeaseFsCluster(Options options, boolean secure) throws IOException, InterruptedException {
    this.launcher = options.distribution().resolve("bin/leasefs");
    this.secure = secure;
    processes = new Processes(secure ? "tls" : "leasefs", options);
    if (secure) {
      processes.run("certs", List.of(launcher.toString(), "certs", "init"));
      issueCertificate(ADMIN, "admin");
    }
    startServer(
        "master",
        "master1",
        METADATA_HEAP,
        "--listen=" + master,
        "--replication=" + REPLICAS,
        "--chunk-size=" + (CHUNK_BYTES >> 20) + "MiB");
    for (int i = 1; i <= REPLICAS; i++) {
      String name = "cs" + i;
      startServer(
          "chunkserver",
          name,
          STORAGE_HEAP,
          "--listen=127.0.0.1:0",
          "--name=" + name,
          "--master=" + master);
    }
    processes.awaitReady(
        () -> {
          try (LeaseFs probe = connect()) {
            return LeaseFs.join(probe.admin().status()).nodesLive() == REPLICAS;
          }
        });
    client = connect();
  }

  private void issueCertificate(String name, String role) throws IOException, InterruptedException {
    processes.run("certs", List.of(launcher.toString(), "certs", "issue", name, "--role", role));
  }

  private void startServer(String role, String name, String heap, String... settings)
      throws IOException, InterruptedException {
    if (secure) {
      issueCertificate(name, role);
    }
    List<String> command = command(name, role, "--data=" + name);
    command.addAll(List.of(settings));
    processes.start(name, command, heap);
  }

  private List<String> command(String identity, String... arguments) {
    List<String> command = new ArrayList<>(List.of(launcher.toString()));
    command.addAll(List.of(arguments));
    if (secure) {
      command.addAll(credentials(identity).flags());
    }
    return command;
  }

  private Credentials credentials(String identity) {
    return Credentials.in(processes.directory().resolve("certs"), identity);
  }

  /** Opens another client, which the caller closes. */
  LeaseFs connect() {
    LeaseFsConfig config = LeaseFsConfig.of(master);
    return LeaseFs.connect(secure ? config.withCredentials(credentials(ADMIN)) : config);
  }

  LeaseFs client() {
    return client;
  }

  @Override
  public String name() {
    return secure ? "LeaseFS with TLS" : "LeaseFS";
  }

  @Override
  public Output create(String path) {
    FileWriter writer = client.create(path);
    return new Output() {
      @Override
      public void write(byte[] bytes, int from, int length) {
        writer.write(bytes, from, length);
      }

      @Override
      public void flush() {
        writer.flush();
      }

      @Override
      public void sync() {
        writer.sync();
      }

      @Override
      public void close() {
        writer.close();
      }
    };
  }

  @Override
  public Input open(String path) {
    FileReader reader = client.open(path);
    return new Input() {
      @Override
      public int read(byte[] target) {
        return reader.read(target, 0, target.length);
      }

      @Override
      public void readFully(long offset, byte[] target) {
        reader.readFully(offset, ByteBuffer.wrap(target));
      }

      @Override
      public void close() {
        reader.close();
      }
    };
  }

  @Override
  public boolean exists(String path) {
    return client.exists(path);
  }

  @Override
  public long length(String path) {
    return client.stat(path).lengthBytes();
  }

  @Override
  public int countEntries(String directory) {
    int count = 0;
    for (var _ : client.entries(directory)) {
      count++;
    }
    return count;
  }

  @Override
  public void mkdirs(String path) {
    var _ = client.mkdirs(path);
  }

  @Override
  public void rename(String from, String to) {
    var _ = client.rename(from, to, false);
  }

  @Override
  public void delete(String path) {
    client.delete(path, true, true);
  }

  @Override
  public void put(Path source, String path) throws IOException, InterruptedException {
    processes.run("put", command(ADMIN, "-m", master, "put", source.toString(), path));
  }

  @Override
  public void close() throws IOException {
    try (processes) {
      client.close();
    }
  }
}
