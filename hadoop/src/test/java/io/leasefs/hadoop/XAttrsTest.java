package io.leasefs.hadoop;

import static org.apache.hadoop.fs.XAttrSetFlag.CREATE;
import static org.apache.hadoop.fs.XAttrSetFlag.REPLACE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.LeaseFs;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import org.apache.hadoop.HadoopIllegalArgumentException;
import org.apache.hadoop.fs.CommonPathCapabilities;
import org.apache.hadoop.fs.FileContext;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Extended attributes behave as those of HDFS's user namespace. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
class XAttrsTest {
  private static final byte[] VALUE = {0, 1, -1};

  private final Path file = new Path("/attributed");
  private FileSystem files;

  @BeforeEach
  void create() throws IOException {
    files = SharedCluster.fileSystem();
    files.create(file).close();
  }

  @AfterEach
  void delete() throws IOException {
    files.delete(file, false);
  }

  @Test
  void attributesAreSetListedAndRemoved() throws IOException {
    assertThat(files.hasPathCapability(file, CommonPathCapabilities.FS_XATTRS)).isTrue();
    files.setXAttr(file, "USER.a", VALUE);
    files.setXAttr(file, "user.B", null);
    assertThat(files.listXAttrs(file)).containsExactly("user.B", "user.a");
    assertThat(files.getXAttr(file, "user.a")).isEqualTo(VALUE);
    assertThat(files.getXAttrs(file).get("user.B")).isEmpty();
    files.removeXAttr(file, "user.a");
    assertThat(files.getXAttrs(file)).containsOnlyKeys("user.B");
  }

  @Test
  void missingAttributeIsNotAMissingFile() throws IOException {
    assertThatThrownBy(() -> files.getXAttrs(file, List.of("user.a")))
        .isExactlyInstanceOf(IOException.class);
    assertThatThrownBy(() -> files.removeXAttr(file, "user.a"))
        .isExactlyInstanceOf(IOException.class);
    assertThatThrownBy(() -> files.setXAttr(file, "user.a", VALUE, EnumSet.of(REPLACE)))
        .isExactlyInstanceOf(IOException.class);
    files.setXAttr(file, "user.a", VALUE, EnumSet.of(CREATE));
    assertThatThrownBy(() -> files.setXAttr(file, "user.a", VALUE, EnumSet.of(CREATE)))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> files.listXAttrs(new Path("/missing")))
        .isInstanceOf(FileNotFoundException.class);
  }

  @Test
  void otherNamespacesAreRefusedAndHidden() throws IOException {
    for (String name : List.of("trusted.a", "a", "user.")) {
      assertThatThrownBy(() -> files.setXAttr(file, name, VALUE))
          .isInstanceOf(HadoopIllegalArgumentException.class);
    }
    try (LeaseFs client = SharedCluster.connect()) {
      client.setXattr(file.toString(), "other.a", VALUE);
    }
    assertThat(files.getXAttrs(file)).isEmpty();
  }

  @Test
  void fileContextHasThemToo() throws IOException {
    FileContext context = SharedCluster.fileContext();
    context.setXAttr(file, "user.a", VALUE);
    assertThat(context.getXAttr(file, "user.a")).isEqualTo(VALUE);
    assertThat(context.getXAttrs(file)).containsOnlyKeys("user.a");
    context.removeXAttr(file, "user.a");
    assertThat(context.listXAttrs(file)).isEmpty();
  }
}
