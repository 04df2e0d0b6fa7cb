package io.leasefs.hadoop;

import java.io.IOException;
import org.apache.hadoop.fs.FileContext;
import org.apache.hadoop.fs.FileContextCreateMkdirBaseTest;
import org.apache.hadoop.fs.FileContextMainOperationsBaseTest;
import org.apache.hadoop.fs.FileContextPermissionBase;
import org.apache.hadoop.fs.FileContextTestHelper;
import org.apache.hadoop.fs.FileContextURIBase;
import org.apache.hadoop.fs.FileContextUtilBase;
import org.apache.hadoop.fs.FileSystemContractBaseTest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** Hadoop's base tests for {@code FileSystem} and {@code FileContext}. Only set-up is supplied. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
class BaseSuitesTest {
  @Nested
  class FileSystemContract extends FileSystemContractBaseTest {
    @BeforeEach
    void connect() throws IOException {
      fs = SharedCluster.fileSystem();
    }
  }

  @Nested
  class ContextMainOperations extends FileContextMainOperationsBaseTest {
    @BeforeEach
    @Override
    public void setUp() throws Exception {
      fc = SharedCluster.fileContext();
      super.setUp();
    }

    @Override
    protected FileContextTestHelper createFileContextHelper() {
      return new FileContextTestHelper("/context-operations");
    }

    @Override
    protected boolean listCorruptedBlocksSupported() {
      return false;
    }
  }

  @Nested
  class ContextCreateMkdir extends FileContextCreateMkdirBaseTest {
    @BeforeEach
    @Override
    public void setUp() throws Exception {
      fc = SharedCluster.fileContext();
      super.setUp();
    }
  }

  @Nested
  class ContextPermission extends FileContextPermissionBase {
    @Override
    protected FileContext getFileContext() throws IOException {
      return SharedCluster.fileContext();
    }
  }

  @Nested
  class ContextUri extends FileContextURIBase {
    @BeforeEach
    @Override
    public void setUp() throws Exception {
      fc1 = SharedCluster.fileContext();
      fc2 = SharedCluster.fileContext();
      super.setUp();
    }
  }

  @Nested
  class ContextUtil extends FileContextUtilBase {
    @BeforeEach
    @Override
    public void setUp() throws Exception {
      fc = SharedCluster.fileContext();
      super.setUp();
    }
  }
}
