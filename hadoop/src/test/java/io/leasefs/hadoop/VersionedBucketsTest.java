package io.leasefs.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.Versioning;
import io.leasefs.testkit.LeaseFsExtension;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.net.URI;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Options.Rename;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Has its own cluster, because the contract tests delete everything below the root. */
@Tag("slow")
class VersionedBucketsTest {
  @RegisterExtension
  static final LeaseFsExtension LEASEFS = new LeaseFsExtension(1, "--replication", "1");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jobCommitsItsOutput(boolean locked, MiniCluster mini) throws IOException {
    String bucket = "/locked-" + locked;
    URI uri = URI.create("leasefs://" + mini.masterAddress());
    try (LeaseFs client = mini.connect();
        FileSystem files = FileSystem.newInstance(uri, new Configuration(false))) {
      client.mkdir(bucket);
      client.versions().setState(bucket, Versioning.State.ENABLED);
      if (locked) {
        var day = new DefaultRetention(RetentionMode.COMPLIANCE, 1, DefaultRetention.Unit.DAYS);
        client.versions().enableLock(bucket, Optional.of(day));
      }
      // These are the steps of FileOutputCommitter's first algorithm.
      Path output = new Path(bucket, "output");
      Path attempt = new Path(output, "_temporary/0/_temporary/attempt");
      Path task = new Path(output, "_temporary/0/task");
      write(files, new Path(attempt, "part-0"), "zero");
      write(files, new Path(attempt, "day=1/part-1"), "one");
      assertThat(files.rename(attempt, task)).isTrue();
      for (FileStatus entry : files.listStatus(task)) {
        assertThat(files.rename(entry.getPath(), new Path(output, entry.getPath().getName())))
            .isTrue();
      }
      assertThat(files.delete(new Path(output, "_temporary"), true)).isTrue();
      write(files, new Path(output, "_SUCCESS"), "");

      assertThat(files.listStatus(output))
          .extracting(entry -> entry.getPath().getName())
          .containsExactly("_SUCCESS", "day=1", "part-0");
      assertThat(read(files, new Path(output, "day=1/part-1"))).isEqualTo("one");
      assertThat(client.stat(output + "/part-0").objectLock().retention().isPresent())
          .isEqualTo(locked);

      Path part = new Path(output, "part-0");
      Path next = new Path(output, "next");
      write(files, next, "next");
      assertThat(files.rename(next, part)).isFalse();
      assertThatThrownBy(() -> ((LeaseFileSystem) files).rename(next, part, Rename.NONE))
          .isInstanceOf(FileAlreadyExistsException.class);
      ((LeaseFileSystem) files).rename(next, part, Rename.OVERWRITE);
      write(files, part, "third");
      assertThat(
              client
                  .versions()
                  .listOld(bucket, "output/part-0", "", "", Optional.empty(), 9)
                  .versions())
          .extracting(ObjectVersion::status)
          .extracting(version -> version.lengthBytes())
          .containsExactly(5L, 4L, 4L);

      Path archive = new Path(bucket + "-archive");
      files.mkdirs(archive);
      write(files, new Path(bucket, "half/limited/file"), "");
      client.setQuota(bucket + "/half/limited", new Quota(Quota.UNLIMITED, 10));
      assertThatThrownBy(() -> files.rename(new Path(bucket, "half"), archive))
          .hasMessageContaining("would lose a quota");
      assertThat(files.exists(new Path(archive, "half"))).isFalse();
      client.setQuota(bucket + "/half/limited", Quota.NONE);
      try (var open = client.append(bucket + "/half/limited/file")) {
        open.write(1);
        assertThatThrownBy(() -> files.rename(new Path(bucket, "half"), archive))
            .hasMessageContaining("stopped halfway");
      }
      assertThat(files.rename(output, archive)).isTrue();
      assertThat(files.exists(output)).isFalse();
      assertThat(read(files, new Path(archive, "output/part-0"))).isEqualTo("third");
    }
  }

  private static void write(FileSystem files, Path path, String content) throws IOException {
    try (var out = files.create(path, true)) {
      out.write(content.getBytes(UTF_8));
    }
  }

  private static String read(FileSystem files, Path path) throws IOException {
    try (var in = files.open(path)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
