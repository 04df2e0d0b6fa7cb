package io.leasefs.client.change;

import com.google.common.base.CaseFormat;
import io.leasefs.client.blocking.MasterSupport;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.Attributes;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.RequestId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends changes one by one, each with an RPC of its own. This is all that older masters know, so
 * times lose their nanoseconds, and a precondition is only a lookup. Thread-safe; never blocks.
 */
public final class SingleChangeRpcs {
  /** Has one entry for each kind of change. */
  private static final Map<Class<?>, String> NAMES = new ConcurrentHashMap<>();

  /** Other kinds of change need a batch. */
  private static final Set<Class<?>> KINDS =
      Set.of(
          PathChange.Mkdir.class,
          PathChange.Rename.class,
          PathChange.Publish.class,
          PathChange.Delete.class,
          PathChange.Restore.class,
          PathChange.SetAttributes.class,
          PathChange.SetTimes.class,
          PathChange.SetOwner.class,
          PathChange.SetQuota.class,
          PathChange.SetXattr.class,
          PathChange.RemoveXattr.class,
          PathChange.CreateSymlink.class,
          PathChange.Hold.class,
          PathChange.Require.class);

  /** The features that explain why a master has refused a batch with such a change. */
  private static final Map<Class<?>, Feature> FEATURES =
      Map.of(
          PathChange.SetAcl.class,
          Feature.ACLS,
          PathChange.SetFileDefaults.class,
          Feature.FILE_DEFAULTS,
          PathChange.SetVersioning.class,
          Feature.OBJECT_VERSIONS,
          PathChange.DeleteVersion.class,
          Feature.OBJECT_VERSIONS,
          PathChange.SetRetention.class,
          Feature.OBJECT_VERSIONS,
          PathChange.SetLegalHold.class,
          Feature.OBJECT_VERSIONS);

  private static final PathChange EXPENDABLE = new PathChange.Delete(false, false, true);

  private final MasterRouter router;
  private final ClientSession session;

  SingleChangeRpcs(MasterRouter router, ClientSession session) {
    this.router = router;
    this.session = session;
  }

  /** Whether an RPC has the same effect as the change would have in a batch. */
  static boolean isExact(PathChange change) {
    return KINDS.contains(change.getClass())
        && !(change instanceof PathChange.Require
            || (change instanceof PathChange.SetTimes set && set.times().exceedsMillis())
            || (change instanceof PathChange.Delete d && d.expendable() && !d.equals(EXPENDABLE)));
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

  /** Stops at the first failure. */
  CompletableFuture<Optional<FileStatus>> send(List<PathChange.At> changes) {
    for (PathChange.At at : changes) {
      Feature needed = FEATURES.get(at.change().getClass());
      if (needed != null) {
        return router
            .greeting()
            .thenApply(master -> {
              master.featureLevel().require(needed);
              throw MasterSupport.unsupported("'" + describe(at) + "'");
            });
      }
      if (!KINDS.contains(at.change().getClass())) {
        throw MasterSupport.unsupported("'" + describe(at) + "'");
      }
    }
    var last = CompletableFuture.completedFuture(Optional.<FileStatus>empty());
    for (PathChange.At at : changes) {
      last = last.thenCompose(done -> router.change(describe(at), (to, id) -> call(to, id, at)));
    }
    return last;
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
    } else if (change instanceof PathChange.Require c) {
      return to.stat(path).thenApply(found -> require(c, found));
    }
    return router
        .greeting()
        .thenAccept(MasterSupport::requireFileDetails)
        .thenCompose(supported -> to.changePath(id, path, change))
        .thenApply(result -> {
          if (change instanceof PathChange.Hold hold && hold.held()) {
            result.session().ifPresent(session::seen);
          }
          return result.status();
        });
  }

  private static FileStatus require(PathChange.Require wanted, FileStatus found) {
    long version = found.details().contentVersion();
    if (found.id().equals(wanted.file())
        && wanted.contentVersion().map(v -> v == version && found.openWriters() == 0).orElse(true)
        && wanted.xattrs().map(found.details().xattrs()::equals).orElse(true)) {
      return found;
    }
    throw ErrorReason.CONDITION_FAILED.at(found.path().text());
  }
}
