package io.leasefs.master.state;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.quota.QuotaFill;
import io.leasefs.master.state.reads.ChunkUses;
import java.util.Optional;

/** What the log says about the use of space. It must not be kept beyond the read. */
public final class SpaceReads {
  private final StateView view;

  public SpaceReads(StateView view) {
    this.view = view;
  }

  /**
   * Fails unless the path is missing, or is a directory outside the snapshots that the caller may
   * list.
   */
  public FilePath requireListable(FilePath path, Optional<Identity> caller) {
    view.access(caller).checkListByName(path);
    if (view.exists(path)
        && view.namespace.snapshots.isReadOnly(view.namespace.lookup.requireDirectory(path))) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.INVALID_ARGUMENT,
          "is in a snapshot; name the directory that the snapshot was taken of");
    }
    return view.canonical(path);
  }

  public ChunkUses uses(FilePath directory, Optional<Identity> caller) {
    return new ChunkUses(view.namespace, view.access(caller), directory);
  }

  /** The chunk's known length, and what its replicas and its share of the parity store. */
  public MasterApi.Usage usage(ChunkHandle chunk) {
    return view.chunks.usage(chunk);
  }

  /** See {@link QuotaFill#after}. */
  public QuotaFill.Page quotasAfter(long id, int count) {
    Namespace namespace = view.namespace;
    return QuotaFill.after(
        namespace.inodes, namespace.lookup, namespace.snapshots, namespace.quotas, id, count);
  }
}
