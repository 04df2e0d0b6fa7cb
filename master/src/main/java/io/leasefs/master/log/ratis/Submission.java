package io.leasefs.master.log.ratis;

import io.leasefs.master.log.GroupCommit;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** A batch of operations submitted to the local Ratis server. */
final class Submission implements Message {
  final GroupCommit.Batch batch;
  private final ByteString content;
  private volatile boolean appended;

  Submission(GroupCommit.Batch batch) {
    this.batch = batch;
    this.content = UnsafeByteOperations.unsafeWrap(batch.encode());
  }

  @Override
  public ByteString getContent() {
    return content;
  }

  /** Marks the batch as appended: after this, a failure leaves its outcome unknown. */
  void appending() {
    appended = true;
  }

  boolean mayBeInLog() {
    return appended;
  }
}
