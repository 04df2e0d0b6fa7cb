package io.leasefs.s3.access;

import com.google.common.base.Throwables;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.s3.protocol.S3Exception;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides who reads the cluster's text of an error. That text may name any path, user or quota that
 * the gateway's identity can see, whatever the limits of the access key are.
 */
public final class ClusterErrors {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterErrors.class);

  private ClusterErrors() {}

  /**
   * Translates a failure for a caller.
   *
   * @param access empty if the caller is not known yet
   */
  public static S3Exception translate(LeaseFsException failure, Optional<Authorizer> access) {
    if (access.filter(caller -> mayRead(caller, failure)).isPresent()) {
      return S3Exception.of(failure);
    }
    LOG.debug("the text of an error was withheld error={}", failure.getMessage());
    return S3Exception.withFixedText(failure);
  }

  private static boolean mayRead(Authorizer caller, LeaseFsException failure) {
    return caller.hasOnlyFilePermissions()
        || (failure.code() == ErrorCode.QUOTA_EXCEEDED && caller.mayDescribe(directoryOf(failure)));
  }

  /** The directory that the master named when it refused a change; the root if that is unknown. */
  private static FilePath directoryOf(LeaseFsException refusal) {
    for (Throwable cause : Throwables.getCausalChain(refusal).reversed()) {
      if (cause instanceof LeaseFsException named && named.path() != null) {
        String path = named.path();
        return Tolerated.get(() -> FilePath.parse(path), ErrorCode.INVALID_PATH)
            .orElse(FilePath.ROOT);
      }
    }
    return FilePath.ROOT;
  }
}
