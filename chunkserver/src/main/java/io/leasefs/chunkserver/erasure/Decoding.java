package io.leasefs.chunkserver.erasure;

import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.common.checksum.ReedSolomon;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.peer.HedgeBudget;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.Executor;

/** What all {@link StripeDecoder}s of a server share. Thread-safe. */
public final class Decoding {
  private static final int MAX_IDLE_BUFFERS = 24;

  public final PeerConnector servers;
  final MemberReader members;
  final HedgeBudget hedges = new HedgeBudget();
  private final Executor executor;
  private final Scheduler scheduler;
  private final BufferPool buffers = new BufferPool(StripeDecoder.SLICE_BYTES, MAX_IDLE_BUFFERS);

  /**
   * @param executor runs the arithmetic and blocking reads
   */
  public Decoding(PeerConnector servers, Executor executor, Scheduler scheduler) {
    this.servers = servers;
    this.members = new MemberReader(servers, executor);
    this.executor = executor;
    this.scheduler = scheduler;
  }

  public Executor executor() {
    return executor;
  }

  public Scheduler scheduler() {
    return scheduler;
  }

  /** Returns an array for one slice, with undefined content. */
  byte[] takeArray() {
    return buffers.take().array();
  }

  /** See {@link ReedSolomon#compute}. Only the first {@code length} bytes are defined. */
  public byte[] compute(Map<Integer, byte[]> known, int wanted, int length) {
    byte[] output = takeArray();
    ReedSolomon.compute(known, wanted, output, length, IsaL.OR_JAVA);
    return output;
  }

  public void recycle(byte[] array) {
    buffers.give(ByteBuffer.wrap(array));
  }

  /** Lets the slice's memory be reused. After a failure, this may be left out. */
  public void recycle(StripeDecoder.Slice slice) {
    recycle(slice.payload().array());
    slice.inputs().values().forEach(this::recycle);
  }
}
