package io.leasefs.common.api;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;

/** The messages with which a chunkserver incarnation registers with the master. */
public final class Registration {
  private Registration() {}

  /**
   * A registration request.
   *
   * @param clusterId empty if the server has never joined a cluster
   * @param incarnation incremented and fsynced before every new registration
   * @param nonce random, and unchanged in a retry of the same registration
   * @param lineage the lineage of the server's disk
   * @param bootId the kernel's boot id
   * @param highestTerm the highest master term that the server has seen
   * @param highestOrdinal the highest position in the masters' log that the server has seen
   */
  public record Request(
      String clusterId,
      ServerId server,
      Endpoints endpoints,
      String rack,
      long incarnation,
      long nonce,
      Lineage lineage,
      String bootId,
      List<DiskId> disks,
      long highestTerm,
      long highestOrdinal,
      Release release) {}

  /**
   * The new session and the cluster's lease parameters.
   *
   * @param needsPermits whether a site lease limits which writes the server may acknowledge
   */
  public record Response(
      String clusterId,
      int generation,
      SessionId session,
      long term,
      long ttlNanos,
      long heartbeatNanos,
      long rpcTimeoutNanos,
      long driftPpm,
      long readingErrorNanos,
      long guardNanos,
      long stallNanos,
      List<ChunkTokens.SigningKey> tokenKeys,
      boolean needsPermits) {

    public Response withTokenKeys(List<ChunkTokens.SigningKey> keys) {
      return new Response(
          clusterId,
          generation,
          session,
          term,
          ttlNanos,
          heartbeatNanos,
          rpcTimeoutNanos,
          driftPpm,
          readingErrorNanos,
          guardNanos,
          stallNanos,
          keys,
          needsPermits);
    }
  }
}
