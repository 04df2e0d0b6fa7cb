package io.leasefs.client.fake;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.table.LockRpcs;
import io.leasefs.common.rpc.table.MasterRpcs;
import io.leasefs.common.rpc.table.MirrorRpcs;
import io.leasefs.common.rpc.table.SnapshotRpcs;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A master that can do nothing; tests override what they need. */
public class FakeMaster implements MasterRpcs, LockRpcs, MirrorRpcs, SnapshotRpcs {
  /** The greeting of a cluster at the newest feature level. */
  public static Greeting greeting(long newestForgetting, long chunkBytes, int replication) {
    return greeting("0.8.0", FeatureLevel.NEWEST, newestForgetting, chunkBytes, replication);
  }

  public static Greeting greeting(
      String version, FeatureLevel level, long newestForgetting, long chunkBytes, int replication) {
    return new Greeting(
        "cluster",
        version,
        new ServerId("m1"),
        1,
        0,
        newestForgetting,
        10_000_000_000L,
        chunkBytes,
        replication,
        true,
        true,
        level,
        "");
  }

  protected static <T> CompletableFuture<T> failure(ErrorCode code, String message) {
    return CompletableFuture.failedFuture(new LeaseFsException(code, message));
  }

  /** Every method that a test does not override ends here. */
  @Override
  public RemoteCalls calls() {
    throw new LeaseFsException(ErrorCode.INTERNAL, "not expected in this test");
  }

  @Override
  public CompletableFuture<OpenFile> reopenForWrite(
      RequestId id, FilePath path, long token, FileId file) {
    return openForWrite(id, path, token);
  }

  @Override
  public CompletableFuture<FileStatus> closeWritten(
      RequestId id,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      long writtenMillis,
      boolean endSession) {
    return close(id, file, openNumber, sealed, Optional.empty(), endSession);
  }
}
