package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.cluster;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.get;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;

@Tag("slow")
@ExtendWith(TestGateways.class)
class PrimaryFailureTest {
  private static final Path TREE = Path.of("src");

  @Test
  void aTreeRoundTripsWhileAPrimaryIsKilled() throws Exception {
    String bucket = newBucket();
    Map<String, byte[]> files = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(TREE)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        files.put(TREE.relativize(file).toString(), Files.readAllBytes(file));
      }
    }
    // More than the socket buffers hold, so that its chunk has a primary halfway through.
    byte[] large = bytes(32 << 20, 1);
    CountDownLatch halfway = new CountDownLatch(1);
    try (ExecutorService pool = Executors.newSingleThreadExecutor()) {
      Future<?> tree =
          pool.submit(() -> {
            halfway.await();
            files.forEach((key, content) -> put(bucket, key, content));
            return null;
          });
      InputStream body =
          new ByteArrayInputStream(large) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
              if (pos > large.length * 3 / 4 && halfway.getCount() > 0) {
                halfway.countDown();
                String primary =
                    LeaseFs.join(fs.admin().leases(Optional.empty())).stream()
                        .filter(lease -> lease.path().toString().contains(bucket))
                        .findFirst()
                        .orElseThrow()
                        .holder()
                        .name();
                cluster.chunkServer(primary).orElseThrow().kill();
              }
              return super.read(target, offset, length);
            }
          };
      try {
        s3.putObject(
            request -> request.bucket(bucket).key("large"),
            RequestBody.fromInputStream(body, large.length));
      } finally {
        halfway.countDown();
      }
      tree.get();

      assertThat(cluster.ended()).hasSize(1);
      files.put("large", large);
      assertThat(other.listObjectsV2Paginator(request -> request.bucket(bucket)).contents())
          .extracting(object -> object.key())
          .containsExactlyElementsOf(files.keySet());
      files.forEach(
          (key, content) -> assertThat(Arrays.equals(get(bucket, key), content)).as(key).isTrue());
    } finally {
      cluster.restartAll();
    }
  }
}
