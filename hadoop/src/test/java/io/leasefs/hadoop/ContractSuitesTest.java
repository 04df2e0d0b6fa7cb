package io.leasefs.hadoop;

import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.contract.AbstractContractAppendTest;
import org.apache.hadoop.fs.contract.AbstractContractBulkDeleteTest;
import org.apache.hadoop.fs.contract.AbstractContractConcatTest;
import org.apache.hadoop.fs.contract.AbstractContractContentSummaryTest;
import org.apache.hadoop.fs.contract.AbstractContractCopyFromLocalTest;
import org.apache.hadoop.fs.contract.AbstractContractCreateTest;
import org.apache.hadoop.fs.contract.AbstractContractDeleteTest;
import org.apache.hadoop.fs.contract.AbstractContractGetEnclosingRoot;
import org.apache.hadoop.fs.contract.AbstractContractGetFileStatusTest;
import org.apache.hadoop.fs.contract.AbstractContractLeaseRecoveryTest;
import org.apache.hadoop.fs.contract.AbstractContractMkdirTest;
import org.apache.hadoop.fs.contract.AbstractContractMultipartUploaderTest;
import org.apache.hadoop.fs.contract.AbstractContractOpenTest;
import org.apache.hadoop.fs.contract.AbstractContractPathHandleTest;
import org.apache.hadoop.fs.contract.AbstractContractRenameTest;
import org.apache.hadoop.fs.contract.AbstractContractRootDirectoryTest;
import org.apache.hadoop.fs.contract.AbstractContractSeekTest;
import org.apache.hadoop.fs.contract.AbstractContractSetTimesTest;
import org.apache.hadoop.fs.contract.AbstractContractStreamIOStatisticsTest;
import org.apache.hadoop.fs.contract.AbstractContractUnbufferTest;
import org.apache.hadoop.fs.contract.AbstractContractVectoredReadTest;
import org.apache.hadoop.fs.contract.AbstractFSContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Hadoop's contract suites, unmodified. LeaseFS has no safe mode or etags, so theirs are left out.
 */
@Tag("slow")
@ExtendWith(SharedCluster.class)
class ContractSuitesTest {
  @Nested
  class AppendSuite extends AbstractContractAppendTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class BulkDeleteSuite extends AbstractContractBulkDeleteTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class ConcatSuite extends AbstractContractConcatTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class ContentSummarySuite extends AbstractContractContentSummaryTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class CopyFromLocalSuite extends AbstractContractCopyFromLocalTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class CreateSuite extends AbstractContractCreateTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class DeleteSuite extends AbstractContractDeleteTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class GetEnclosingRootSuite extends AbstractContractGetEnclosingRoot {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class GetFileStatusSuite extends AbstractContractGetFileStatusTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class LeaseRecoverySuite extends AbstractContractLeaseRecoveryTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class MkdirSuite extends AbstractContractMkdirTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class MultipartUploaderSuite extends AbstractContractMultipartUploaderTest {
    @Override
    protected int partSizeInBytes() {
      return 1024;
    }

    @Override
    protected boolean finalizeConsumesUploadIdImmediately() {
      return true;
    }

    @Override
    protected boolean supportsConcurrentUploadsToSamePath() {
      return true;
    }

    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class OpenSuite extends AbstractContractOpenTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class PathHandleSuite extends AbstractContractPathHandleTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class RenameSuite extends AbstractContractRenameTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class RootDirectorySuite extends AbstractContractRootDirectoryTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class SeekSuite extends AbstractContractSeekTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class SetTimesSuite extends AbstractContractSetTimesTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class StreamIOStatisticsSuite extends AbstractContractStreamIOStatisticsTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  class UnbufferSuite extends AbstractContractUnbufferTest {
    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }

  @Nested
  @ParameterizedClass
  @ValueSource(strings = {"direct", "array"})
  class VectoredReadSuite extends AbstractContractVectoredReadTest {
    VectoredReadSuite(String bufferType) {
      super(bufferType);
    }

    @Override
    protected AbstractFSContract createContract(Configuration conf) {
      return new LeaseFsContract(conf);
    }
  }
}
