package io.leasefs.client.change;

import com.google.common.base.CaseFormat;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.Attributes;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends a lone change with an RPC of its own. The audit log shows the names of these RPCs.
 * Thread-safe; never blocks.
 */
public final class SingleChangeRpcs {
  /** Has one entry for each kind of change. */
  private static final Map<Class<?>, String> NAMES = new ConcurrentHashMap<>();

  /** Other kinds of change need a batch, except for times in whole milliseconds. */
  private static final Set<Class<?>> KINDS =
      Set.of(
          PathChange.Mkdir.class,
          PathChange.Rename.class,
          PathChange.Publish.class,
          PathChange.Delete.class,
          PathChange.Restore.class,
          PathChange.SetAttributes.class,
          PathChange.SetOwner.class,
          PathChange.SetQuota.class,
          PathChange.SetXattr.class,
          PathChange.RemoveXattr.class,
          PathChange.CreateSymlink.class,
          PathChange.Hold.class);

  private static final PathChange EXPENDABLE = PathChange.Delete.entryAsExpendable();

  private final MasterRouter router;
  private final ClientSession session;

  SingleChangeRpcs(MasterRouter router, ClientSession session) {
    this.router = router;
    this.session = session;
  }

  /** Whether an RPC has the same effect as the change would have in a batch. */
  static boolean canSend(PathChange change) {
    if (change instanceof PathChange.SetTimes set) {
      return !set.times().exceedsMillis();
    }
    if (change instanceof PathChange.Delete delete && delete.expendable()) {
      return delete.equals(EXPENDABLE);
    }
    return KINDS.contains(change.getClass());
  }

  /** Names a change in errors, as in "set owner /a". */
  static String describe(PathChange.At at) {
    return NAMES.computeIfAbsent(at.change().getClass(), SingleChangeRpcs::name) + " " + at.path();
  }

  private static String name(Class<?> kind) {
    return CaseFormat.UPPER_CAMEL
        .to(CaseFormat.LOWER_HYPHEN, kind.getSimpleName())
        .replace('-', ' ');
  }

  /** Sends a change that {@link #canSend} accepts. The result is empty after a deletion. */
  CompletableFuture<Optional<FileStatus>> send(PathChange.At at) {
    return router.change(describe(at), (to, id) -> call(to, id, at));
  }

  private CompletableFuture<Optional<FileStatus>> call(
      MasterApi to, RequestId id, PathChange.At at) {
    if (at.change().equals(EXPENDABLE)) {
      return to.deleteExpendable(id, at.path()).thenApply(done -> Optional.empty());
    } else if (at.change() instanceof PathChange.Delete c) {
      return to.delete(id, at.path(), c.recursive(), c.skipTrash())
          .thenApply(done -> Optional.empty());
    }
    return call(to, id, at.path(), at.change()).thenApply(Optional::of);
  }

  private CompletableFuture<FileStatus> call(
      MasterApi to, RequestId id, FilePath path, PathChange change) {
    if (change instanceof PathChange.Mkdir c) {
      return to.mkdir(id, path, c.parents(), c.mode());
    } else if (change instanceof PathChange.Rename c) {
      return switch (c.mode()) {
        case NO_REPLACE -> to.rename(id, path, c.target(), false);
        case REPLACE -> to.rename(id, path, c.target(), true);
        case OVERWRITE -> to.move(id, path, c.target(), RenameMode.OVERWRITE);
        case INTO_DIRECTORY -> to.move(id, path, c.target(), RenameMode.INTO_DIRECTORY);
      };
    } else if (change instanceof PathChange.Restore) {
      return to.restore(id, path);
    } else if (change instanceof PathChange.SetAttributes c) {
      return to.setAttributes(
          id, path, new Attributes(c.replication(), c.mode(), c.modifiedMillis()));
    } else if (change instanceof PathChange.SetTimes c) {
      Optional<Long> millis = c.times().modified().map(Instant::toEpochMilli);
      return to.setAttributes(id, path, new Attributes(Optional.empty(), Optional.empty(), millis));
    } else if (change instanceof PathChange.SetOwner c) {
      return to.setOwner(id, path, c.owner(), c.group());
    } else if (change instanceof PathChange.SetQuota c) {
      return to.setQuota(id, path, c.quota()).thenCompose(done -> to.stat(path));
    }
    return to.changePath(id, path, change)
        .thenApply(result -> {
          if (change instanceof PathChange.Hold hold && hold.held()) {
            result.session().ifPresent(session::seen);
          }
          return result.status();
        });
  }
}
