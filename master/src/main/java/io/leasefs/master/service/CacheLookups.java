package io.leasefs.master.service;

import io.leasefs.common.api.Caching;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.state.StateView;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Answers the lookups of caching clients. They run on the control loop, which owns the leases. */
final class CacheLookups {
  private static final int MAX_CHUNKS = 1_024;

  private final ControlLoop loop;
  private final Layouts layouts;

  CacheLookups(ControlLoop loop, Layouts layouts) {
    this.loop = loop;
    this.layouts = layouts;
  }

  CompletableFuture<Caching.Lookup> lookUp(
      Caching.Session session, FilePath path, int maxChunks, Optional<Identity> caller) {
    return loop.later(
        (leader, reply) ->
            leader
                .context()
                .afterBarrier(
                    (leading, failure) -> {
                      if (!leading) {
                        reply.completeExceptionally(failure != null ? failure : loop.notServing());
                        return;
                      }
                      try {
                        reply.complete(
                            leader
                                .context()
                                .read(
                                    view ->
                                        leader
                                            .caches()
                                            .lease(
                                                session,
                                                view,
                                                path,
                                                find(view, path, maxChunks, caller))));
                      } catch (RuntimeException e) {
                        reply.completeExceptionally(e);
                      }
                    }));
  }

  private Optional<FileLayout> find(
      StateView view, FilePath path, int maxChunks, Optional<Identity> caller) {
    view.access(caller).check(path, maxChunks > 0 ? FileMode.READ : 0);
    FileStatus status;
    try {
      status = view.stat(path);
    } catch (LeaseFsException e) {
      if (e.code() == ErrorCode.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
    FileLayout layout =
        status.folder()
            ? new FileLayout(status.id(), status, List.of(), true)
            : layouts.file(
                view, status.id(), 0, Math.min(maxChunks, MAX_CHUNKS), loop.unreachable());
    return Optional.of(
        view.access(caller)
            .withXattrs(maxChunks > 0 ? Layouts.refuseSymlink(path, layout) : layout));
  }
}
