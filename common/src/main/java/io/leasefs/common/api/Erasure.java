package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;

/** The messages of erasure coding (protocol, section 17). */
public final class Erasure {
  private Erasure() {}

  /** A directory that has a policy of its own. */
  public record DirectoryPolicy(FilePath directory, ErasurePolicy policy) {}

  /**
   * The state of erasure coding in a cluster.
   *
   * @param degradedStripes those that lack a member
   * @param convertingStripes those that are being encoded or turned back into replicas
   * @param dataBytes the length of the coded chunks, including deleted ones that a stripe needs
   * @param waitingBytes the length of the chunks under a policy that are still replicated
   */
  public record Totals(
      long stripes,
      long degradedStripes,
      long convertingStripes,
      long dataBytes,
      long parityBytes,
      long waitingBytes) {
    public static final Totals NONE = new Totals(0, 0, 0, 0, 0, 0);

    public long storedBytes() {
      return dataBytes + parityBytes;
    }
  }

  /** A replica of the member at this position of a stripe. */
  public record Source(
      int index,
      ChunkHandle chunk,
      long version,
      ChunkSeal seal,
      ServerId server,
      ServerAddress address) {}

  /**
   * How to compute the member at {@code index}, which has this seal. Members never change, so an
   * outdated one can fail but cannot give wrong bytes.
   */
  public record Reconstruction(
      ErasureScheme scheme, int index, ChunkSeal seal, List<Source> sources) {
    public Reconstruction {
      sources = List.copyOf(sources);
    }
  }

  /**
   * How to create a replica by reconstruction.
   *
   * @param encodes whether it is new parity, whose seal has no checksum yet
   * @param firstSerial where the replica's version starts
   * @param forgottenBelow the results of the sessions below this id are lost, as parity covers only
   *     content
   */
  public record Rebuild(
      Reconstruction from, boolean encodes, long firstSerial, long forgottenBelow) {}
}
