package io.leasefs.hadoop;

import java.io.IOException;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.contract.AbstractFSContract;
import org.apache.hadoop.fs.contract.ContractOptions;

/** Declares the same behavior as HDFS does for the contract suites. */
final class LeaseFsContract extends AbstractFSContract {
  private static final List<String> ENABLED =
      List.of(
          ContractOptions.TEST_ROOT_TESTS_ENABLED,
          ContractOptions.IS_CASE_SENSITIVE,
          ContractOptions.REJECTS_SEEK_PAST_EOF,
          ContractOptions.RENAME_RETURNS_FALSE_IF_DEST_EXISTS,
          ContractOptions.RENAME_RETURNS_FALSE_IF_SOURCE_MISSING,
          ContractOptions.SUPPORTS_APPEND,
          ContractOptions.SUPPORTS_ATOMIC_DIRECTORY_DELETE,
          ContractOptions.SUPPORTS_ATOMIC_RENAME,
          ContractOptions.SUPPORTS_BLOCK_LOCALITY,
          ContractOptions.SUPPORTS_CONCAT,
          ContractOptions.SUPPORTS_CONTENT_CHECK,
          ContractOptions.SUPPORTS_FILE_REFERENCE,
          ContractOptions.SUPPORTS_GETFILESTATUS,
          ContractOptions.SUPPORTS_HFLUSH,
          ContractOptions.SUPPORTS_HSYNC,
          ContractOptions.SUPPORTS_SEEK,
          ContractOptions.SUPPORTS_SETTIMES,
          ContractOptions.SUPPORTS_STRICT_EXCEPTIONS,
          ContractOptions.SUPPORTS_UNBUFFER,
          ContractOptions.SUPPORTS_UNIX_PERMISSIONS);

  LeaseFsContract(Configuration conf) {
    super(conf);
    ENABLED.forEach(option -> conf.setBoolean(getConfKey(option), true));
  }

  @Override
  public FileSystem getTestFileSystem() throws IOException {
    return SharedCluster.fileSystem();
  }

  @Override
  public String getScheme() {
    return "leasefs";
  }

  @Override
  public Path getTestPath() {
    return new Path("/test");
  }
}
