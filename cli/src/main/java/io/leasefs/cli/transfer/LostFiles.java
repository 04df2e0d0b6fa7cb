package io.leasefs.cli.transfer;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether the cluster can still supply the files of a tree. That takes one request for the
 * whole tree, unless the cluster has unavailable or damaged chunks. Not thread-safe; blocks.
 */
final class LostFiles {
  private static final int PAGE = 1_000;
  private static final int PIECE = 1 << 20;

  private final LeaseFs client;
  private final FilePath top;
  private final Set<FilePath> suspects = new HashSet<>();
  private final Map<ChunkHandle, Severity> findings = new HashMap<>();
  private @Nullable ClusterStatus cluster;

  /** Only administrators may run fsck, and it knows nothing before the servers have reported. */
  private boolean suspectsAll;

  LostFiles(LeaseFs client, FilePath top) {
    this.client = client;
    this.top = top;
  }

  boolean isLost(FilePath file) {
    if (cluster == null) {
      cluster = LeaseFs.join(client.admin().status());
      suspectsAll =
          !cluster.reportsIn()
              || (cluster.unavailable() + cluster.damaged() > 0
                  && !Tolerated.run(this::check, ErrorCode.PERMISSION));
    }
    if (!suspectsAll && !suspects.contains(file)) {
      return false;
    }
    // A finding may be that of a file in the trash, which had this path.
    boolean anyDamage = suspectsAll && cluster.damaged() > 0;
    for (ChunkLayout chunk : client.layout(file.text()).storedChunks()) {
      Severity found = findings.get(chunk.handle());
      boolean readsAll = anyDamage || found == Severity.DAMAGED;
      long bytes = readsAll ? chunk.seal().map(seal -> seal.lengthBytes()).orElse(1L) : 1;
      if (found == Severity.UNAVAILABLE
          || ((suspectsAll || readsAll) && !isReadable(file, chunk.fileOffset(), bytes))) {
        return true;
      }
    }
    return false;
  }

  private void check() {
    List<Finding> page = List.of();
    do {
      String after = page.isEmpty() ? "" : page.getLast().path().text();
      page = LeaseFs.join(client.admin().check(top, after, PAGE));
      for (Finding finding : page) {
        if (finding.severity() != Severity.PENDING && finding.chunk().isPresent()) {
          suspects.add(finding.path());
          findings.merge(
              finding.chunk().get(),
              finding.severity(),
              (first, next) -> first == Severity.UNAVAILABLE ? first : next);
        }
      }
    } while (page.size() >= PAGE);
  }

  private boolean isReadable(FilePath file, long offset, long bytes) {
    ByteBuffer piece = ByteBuffer.allocate((int) Math.min(PIECE, bytes));
    try (FileReader reader = client.open(file.text())) {
      for (long done = 0; done < bytes; done += PIECE) {
        int _ =
            reader.read(offset + done, piece.clear().limit((int) Math.min(PIECE, bytes - done)));
      }
      return true;
    } catch (LeaseFsException failure) {
      if (MasterRouter.isUnanswered(failure)
          || (failure.code() != ErrorCode.CORRUPT
              && failure.code().reaction() != ErrorCode.Reaction.RETRY)) {
        throw failure;
      }
      return false;
    }
  }
}
