package io.leasefs.hadoop;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.model.FileDefaults;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The defaults that Hadoop fills in do not override those of a directory. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
class FileDefaultsTest {
  @Test
  void onlyAChosenBlockSizeOverridesTheDirectory() throws IOException {
    FileSystem files = SharedCluster.fileSystem();
    files.mkdirs(new Path("/defaults"));
    try (LeaseFs client = LeaseFs.connect(LeaseFsConfig.of(files.getUri().getAuthority()))) {
      client.setFileDefaults("/defaults", FileDefaults.NONE.withChunkBytes(3 << 20));
    }

    files.create(new Path("/defaults/plain")).close();
    files.createFile(new Path("/defaults/built")).build().close();
    SharedCluster.fileContext()
        .create(new Path("/defaults/context"), EnumSet.of(CreateFlag.CREATE))
        .close();
    files.create(new Path("/defaults/chosen"), true, 4096, (short) 1, 5 << 20).close();

    for (String name : List.of("plain", "built", "context")) {
      assertThat(files.getFileStatus(new Path("/defaults", name)).getBlockSize())
          .as(name)
          .isEqualTo(3 << 20);
    }
    assertThat(files.getFileStatus(new Path("/defaults/chosen")).getBlockSize()).isEqualTo(5 << 20);
    files.delete(new Path("/defaults"), true);
  }
}
