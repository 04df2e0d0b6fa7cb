package io.leasefs.client.delegation;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.file.OpenFileTable;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;

/**
 * Answers lookups, makes changes and grants locks under delegations, which it obtains by itself. An
 * empty result means that the caller must ask the master in the ordinary way; by then the master
 * has everything that such a request depends on. Thread-safe; never blocks.
 */
public final class DelegationClient {
  /** Each attempt fetches one directory or status, and a path has at most this many names. */
  private static final int MAX_ATTEMPTS = FilePath.MAX_PATH_BYTES / 2;

  private static final LockRange WHOLE_FILE =
      new LockRange(Long.MIN_VALUE, 0, LockRange.Mode.EXCLUSIVE, 0, Long.MAX_VALUE);

  /**
   * How a client uses delegations.
   *
   * @param name shown to operators
   * @param identity the client's identity in secure mode
   * @param writeBack whether a change may return before it is in the cluster
   */
  public record Settings(String name, Optional<Identity> identity, boolean writeBack) {}

  private final Holder holder;
  private final Monitor monitor;
  private final Sessions sessions;
  private final DelegatedContent content;

  /** Takes over the small files of the table, which must have no open file yet. */
  public DelegationClient(Settings settings, FileContext files, OpenFileTable openFiles) {
    this.holder = new Holder(settings, files, openFiles);
    this.monitor = holder.monitor;
    this.sessions = new Sessions(holder);
    this.content = new DelegatedContent(holder, sessions, files.openings());
    openFiles.use(content);
    files.router().reserveIdsForUrgentChanges();
    if (settings.writeBack()) {
      files.smallFiles().marks().lingerLongerBy(2 * Journal.DELAY_NANOS);
    }
  }

  /** The listener learns of inodes that are no longer delegated, before anyone can change them. */
  public void whenDropped(Consumer<List<FileId>> listener) {
    holder.dropListeners.add(listener);
  }

  /** The listener learns why, and how many, changes that programs have seen were lost. */
  public void whenLost(ObjIntConsumer<LeaseFsException> listener) {
    holder.lossListeners.add(listener);
  }

  /** How long this status stays right unless it is dropped or this client changes it; 0 if not. */
  public long remainingNanos(FileStatus status) {
    return monitor.callUnderLock(() -> {
      DelegationSession session = sessions.latest();
      Node node = session == null ? null : session.trees.known(status.id());
      return session != null
              && node != null
              && node.current
              && !holder.writing.contains(node.id)
              && node.status().equals(status)
          ? session.remainingNanos()
          : 0;
    });
  }

  /**
   * How long this path will name this inode unless this client changes it; 0 if that is not
   * promised. The delegation is not returned earlier, even if it is recalled.
   *
   * @param current whether the status is known to be current, which a directory above a delegation
   *     needs. Renaming such a directory recalls the delegation.
   */
  public long lendName(FileStatus entry, boolean current) {
    return monitor.callUnderLock(() -> {
      DelegationSession session = sessions.latest();
      return session == null ? 0 : session.lendName(entry, current);
    });
  }

  /** Like {@link #lendName}, for the absence of a name. */
  public long lendMissingName(FileId directory, String name) {
    return monitor.callUnderLock(() -> {
      DelegationSession session = sessions.latest();
      return session == null ? 0 : session.lendMissingName(directory, name);
    });
  }

  /** An entry of a directory, if its present attributes are known without a request. */
  public Optional<FileStatus> knownEntry(FileId directory, String name) {
    return monitor.callUnderLock(() -> {
      DelegationSession session = sessions.current();
      Node parent = session == null ? null : session.trees.known(directory);
      if (parent == null || !parent.plain || parent.children == null) {
        return Optional.empty();
      }
      return Optional.ofNullable(parent.children.get(name))
          .filter(node -> node.current && !node.shared && !holder.writing.contains(node.id))
          .map(node -> node.as(parent, name).status());
    });
  }

  /** Numbers the period for which no other client can have written this file; 0 if one can. */
  public long tenure(FileId file) {
    return content.tenure(file);
  }

  /** The directories whose delegations may be used now. Asking does not count as a use. */
  public List<FilePath> directories() {
    return monitor.callUnderLock(() -> {
      DelegationSession session = sessions.latest();
      return session == null || session.remainingNanos() == 0
          ? List.of()
          : session.trees.rootsWithin(FilePath.ROOT).stream().map(Node::path).toList();
    });
  }

  /** The status of an inode. The path is where it was last seen. */
  public CompletableFuture<Optional<FileStatus>> status(FileId id, FilePath lastPath) {
    return lookUp(in -> in.trees.status(in.trees.require(id, lastPath)));
  }

  /** An entry of a directory, which is empty if there is none. */
  public CompletableFuture<Optional<Optional<FileStatus>>> entry(
      FileStatus directory, String name) {
    return lookUp(in -> in.trees.entry(directory, name).map(in.trees::status));
  }

  /** The entries that follow a name. Only their names, ids and types are certain. */
  public CompletableFuture<Optional<List<FileStatus>>> list(
      FileId id, FilePath lastPath, String after, int limit) {
    return lookUp(in -> {
      Node directory = in.trees.require(id, lastPath);
      return in.trees.entries(directory, FileMode.READ).tailMap(after, false).entrySet().stream()
          .limit(limit)
          .map(entry -> entry.getValue().as(directory, entry.getKey()).status())
          .toList();
    });
  }

  /** Whether the client's identity has these permissions. */
  public CompletableFuture<Optional<Boolean>> permits(FileId id, FilePath lastPath, int bits) {
    return lookUp(in -> {
      Node node = in.trees.require(id, lastPath);
      FileStatus unused = in.trees.status(node);
      return in.trees.permits(node, bits);
    });
  }

  public CompletableFuture<Optional<FileStatus>> create(
      FileStatus directory, String name, NewEntry entry) {
    return change(
        directory.path(),
        in -> {
          String user = holder.settings.identity().map(Identity::name).orElse("");
          FileStatus created =
              in.changes.create(node(in, directory), name, entry, user, holder.wallMillis());
          in.commitSoon();
          return created;
        });
  }

  /**
   * The removal of a file or an empty directory. Unless it skips the trash, it leaves an expendable
   * entry there.
   */
  public static PathChange.Delete removing(boolean skipTrash) {
    return skipTrash ? PathChange.Delete.entryPermanently() : PathChange.Delete.entryAsMount();
  }

  /** Removes a file or an empty directory, and returns its last status. */
  public CompletableFuture<Optional<FileStatus>> remove(
      FileStatus directory, String name, PathChange.Delete delete) {
    return change(
        directory.path(),
        in -> in.changes.remove(node(in, directory), name, delete, holder.wallMillis()));
  }

  /**
   * The rename onto an existing entry. A replaced file goes to the trash, so that other clients'
   * readers can finish. It is expendable, because programs save files in this way again and again.
   */
  public static PathChange replacing(FilePath target, boolean directory) {
    return directory
        ? new PathChange.Rename(target, RenameMode.OVERWRITE)
        : new PathChange.Publish(target, true, PublishOptions.NONE.withExpendable(true));
  }

  /** Fails, once, if a delayed change in or below the moved entry was lost. */
  public CompletableFuture<Optional<FileStatus>> rename(
      FileStatus from, String name, FileStatus to, String newName, boolean replace) {
    return change(
            commonAncestor(from.path(), to.path()),
            in -> {
              Node source = node(in, from);
              Node target = node(in, to);
              if (!holder.lateErrors.isEmpty()) {
                in.trees
                    .entry(from, name)
                    .ifPresent(moved -> holder.lateErrors.reportToRename(moved.id));
              }
              return in.changes.rename(source, name, target, newName, replace, holder.wallMillis());
            })
        .thenCompose(renamed ->
            renamed.isPresent() || monitor.callUnderLock(holder.lateErrors::isEmpty)
                ? CompletableFuture.completedFuture(renamed)
                : reportLossOf(FilePath.ofId(from.id()).child(name)).thenApply(none -> renamed));
  }

  /**
   * Gives a file another name. Like a rename, it reports the loss of the file's delayed changes.
   */
  public CompletableFuture<Optional<FileStatus>> link(
      FileId file, FilePath lastPath, FileStatus directory, String name) {
    return change(
            commonAncestor(lastPath.parent(), directory.path()),
            in -> {
              holder.lateErrors.reportToRename(file);
              return in.changes.link(
                  in.trees.require(file, lastPath), node(in, directory), name, holder.wallMillis());
            })
        .thenCompose(linked ->
            linked.isPresent()
                ? CompletableFuture.completedFuture(linked)
                : beforePublishing(file).thenApply(done -> linked));
  }

  /** Like {@link #giveUp}, before the master gives an inode a name. Fails as a rename would. */
  public CompletableFuture<Void> beforePublishing(FileId id) {
    return giveUp(id).thenRun(() -> monitor.run(() -> holder.lateErrors.reportToRename(id)));
  }

  private static FilePath commonAncestor(FilePath one, FilePath other) {
    FilePath common = one;
    while (!other.isWithin(common)) {
      common = common.parent();
    }
    return common;
  }

  /** A loss ends the delegations, so the rename that follows one usually goes to the master. */
  private CompletableFuture<Void> reportLossOf(FilePath source) {
    return holder
        .router
        .ask("stat", master -> master.stat(source))
        .thenAccept(moved -> monitor.run(() -> holder.lateErrors.reportToRename(moved.id())));
  }

  /** Changes the owner, the mode, the modification time or extended attributes. */
  public CompletableFuture<Optional<FileStatus>> change(
      FileId id, FilePath lastPath, List<PathChange> changes) {
    return change(
        lastPath.parent(),
        in ->
            in.changes
                .change(in.trees.require(id, lastPath), changes, holder.wallMillis())
                .status());
  }

  /** Holds a file for the removal that follows. Completes with false if the caller must do it. */
  public CompletableFuture<Boolean> hold(FileId id, FilePath lastPath) {
    return lookUp(in -> in.changes.hold(in.trees.require(id, lastPath), holder.wallMillis()))
        .thenApply(Optional::isPresent);
  }

  /** Counts the opening of a file for writing as a change in its directory. */
  public CompletableFuture<Boolean> willWrite(FileStatus file) {
    return new Call<>(Optional.of(file.path().parent()), false, in -> node(in, file))
        .attempt()
        .thenApply(Optional::isPresent);
  }

  /** Returns the delegation of an inode, before a request that only the master can serve. */
  public CompletableFuture<Void> giveUp(FileId id) {
    return monitor.call(() -> {
      DelegationSession session = sessions.current();
      Node node = session == null ? null : session.trees.known(id);
      if (session != null && node != null) {
        session.giveUp(node.root());
      }
      return content.allSent();
    });
  }

  /** Completes with whether the inode is delegated, once the master has what is known of it. */
  public CompletableFuture<Boolean> settle(FileId id) {
    return content.settle(id);
  }

  /** Completes once locks that this client has granted are still delegated, recorded or lost. */
  public CompletableFuture<Void> confirmLocks() {
    CompletableFuture<Void> returning =
        monitor.call(() -> {
          DelegationSession unused = sessions.current();
          return holder.returning;
        });
    // The other delegations may end while one is being returned.
    return returning.isDone() ? returning.copy() : returning.thenCompose(done -> confirmLocks());
  }

  /** Completes when the session's locks, whoever has granted them, are certainly held or lost. */
  public CompletableFuture<Void> whenLocksAreCertain(RangeSession locks) {
    CompletableFuture<Void> certain = CompletableFuture.allOf(confirmLocks(), locks.whenCertain());
    // While one of the two is awaited, the other may fall into doubt.
    return certain.isDone() ? certain : certain.thenCompose(done -> whenLocksAreCertain(locks));
  }

  /** Sends all changes. Fails, once, if a delayed change in or below this directory was lost. */
  public CompletableFuture<Void> syncDirectory(FileId id, FilePath path) {
    return monitor
        .call(() -> {
          DelegationSession session = sessions.current();
          if (session != null) {
            session.contents.dirtyFiles().stream()
                .filter(session.contents::isUnsent)
                .filter(file -> Objects.requireNonNull(file.parent).id.equals(id))
                .forEach(file -> session.contents.commit(file));
          }
          return content.allSent();
        })
        .thenRun(() -> monitor.run(() -> holder.lateErrors.report(id, path)));
  }

  /** Like {@link RangeSession#set}, for a name that stands for this file. One call at a time. */
  public CompletableFuture<Optional<LockRange>> setLock(
      RangeSession locks, FileId file, FilePath lastPath, String name, LockRange range) {
    LocalLocks.Held wanted = new LocalLocks.Held(locks, name, range);
    Function<DelegationSession, CompletableFuture<Optional<LockRange>>> set =
        in -> {
          Node node = in.trees.require(file, lastPath);
          if (node.shared) {
            throw new Miss(Miss.Need.MASTER, node);
          }
          if (!in.locks.decides(node, name)) {
            return setAfterProbe(in, node, lastPath, wanted);
          }
          Optional<LockRange> conflict = in.locks.set(node, wanted);
          in.lockChanged();
          return CompletableFuture.completedFuture(conflict);
        };
    return new Call<>(Optional.of(lastPath.parent()), false, set)
        .attempt()
        .thenCompose(local ->
            local.orElseGet(() -> confirmLocks().thenCompose(recorded -> locks.set(name, range))));
  }

  /** While the master has locks of the name, which may be this client's, it goes on deciding. */
  private CompletableFuture<Optional<LockRange>> setAfterProbe(
      DelegationSession session, Node node, FilePath lastPath, LocalLocks.Held wanted) {
    RangeSession locks = wanted.session();
    SessionId id = session.id.id();
    CompletableFuture<Optional<Optional<LockRange>>> atMaster = new CompletableFuture<>();
    session.returnAfter(atMaster);
    monitor.later(() ->
        Futures.pass(
            locks
                .conflictDelegated(id, wanted.name(), WHOLE_FILE)
                .thenCompose(other ->
                    other.isEmpty()
                        ? CompletableFuture.completedFuture(Optional.<Optional<LockRange>>empty())
                        : locks
                            .setDelegated(id, wanted.name(), wanted.range())
                            .thenApply(Optional::of)),
            atMaster));
    return atMaster
        .thenCompose(answer -> {
          if (answer.isPresent()) {
            return CompletableFuture.completedFuture(answer.get());
          }
          monitor.run(() -> {
            if (session.trees.contains(node)) {
              session.locks.foundFree(node, wanted.name());
            }
          });
          return setLock(locks, node.id, lastPath, wanted.name(), wanted.range());
        })
        .exceptionallyCompose(
            Futures.onError(ErrorCode.FENCED, () -> locks.set(wanted.name(), wanted.range())));
  }

  /** Like {@link RangeSession#conflict}, but it may return before the wait is over. */
  public CompletableFuture<Optional<LockRange>> lockConflict(
      RangeSession locks, FileId file, String name, LockRange range, long waitNanos) {
    Function<DelegationSession, CompletableFuture<Optional<LockRange>>> test =
        in -> {
          Node node = in.trees.known(file);
          if (node == null || !in.locks.decides(node, name)) {
            throw Miss.outside();
          }
          Optional<LockRange> conflict =
              in.locks.conflict(node, new LocalLocks.Held(locks, name, range));
          if (conflict.isEmpty() || waitNanos <= 0) {
            return CompletableFuture.completedFuture(conflict);
          }
          CompletableFuture<Void> changed = in.nextLockChange();
          monitor.after(waitNanos, in::lockChanged);
          return changed.thenCompose(woken -> lockConflict(locks, file, name, range, 0));
        };
    return lookUp(test)
        .thenCompose(local ->
            local.orElseGet(() ->
                confirmLocks().thenCompose(recorded -> locks.conflict(name, range, waitNanos))));
  }

  /** Sends all changes, also those of open files. Fails if any were lost since the last call. */
  public CompletableFuture<Void> flush() {
    return monitor
        .call(() -> {
          DelegationSession session = sessions.current();
          if (session != null) {
            session.contents.dirtyFiles().forEach(file -> session.contents.commit(file));
          }
          return content.allSent();
        })
        .thenRun(() -> monitor.run(holder::reportLastLoss));
  }

  /** Sends all changes and returns all delegations. Fails if changes are lost meanwhile. */
  public CompletableFuture<Void> close() {
    return monitor
        .call(() -> {
          holder.lastLoss = null;
          CompletableFuture<Void> told = sessions.close();
          return holder.flushing.thenCompose(sent -> briefly(told));
        })
        .thenRun(() -> monitor.run(holder::reportLastLoss));
  }

  /** If the master cannot be told, the session expires. */
  private CompletableFuture<Void> briefly(CompletableFuture<Void> told) {
    CompletableFuture<Void> over = told.copy();
    if (!over.isDone()) {
      holder.edges.scheduler().after(TimeUnit.SECONDS.toNanos(2), () -> over.complete(null));
    }
    return over;
  }

  private static Node node(DelegationSession in, FileStatus status) {
    return in.trees.require(status.id(), status.path());
  }

  private <T> CompletableFuture<Optional<T>> lookUp(Function<DelegationSession, T> operation) {
    return new Call<>(Optional.empty(), false, operation).attempt();
  }

  private <T> CompletableFuture<Optional<T>> change(
      FilePath directory, Function<DelegationSession, T> operation) {
    return new Call<>(Optional.of(directory), true, operation).attempt();
  }

  /** One operation, which starts again whenever it has had to wait for something. */
  private final class Call<T> {
    private final boolean changes;
    private final Function<DelegationSession, T> operation;
    private final Set<Node> fetched = new HashSet<>();

    /** The directory whose delegation would help, until that has been asked for. */
    private Optional<FilePath> wanted;

    private int attempts;

    Call(Optional<FilePath> wanted, boolean changes, Function<DelegationSession, T> operation) {
      this.wanted = wanted;
      this.changes = changes;
      this.operation = operation;
    }

    CompletableFuture<Optional<T>> attempt() {
      try {
        return monitor.call(this::start).get();
      } catch (LeaseFsException refused) {
        return CompletableFuture.failedFuture(refused);
      }
    }

    /** Returns how to go on once the lock is free. */
    private Supplier<CompletableFuture<Optional<T>>> start() {
      DelegationSession session = sessions.current();
      if (session == null) {
        return outside();
      }
      if (changes && session.journal.isFull()) {
        return retryAfter(session.flushed());
      }
      long before = session.journal.last();
      session.trees.beginOperation(fetched);
      T value;
      try {
        value = operation.apply(session);
      } catch (Miss miss) {
        return handle(session, miss);
      }
      long last = session.journal.last();
      boolean waits =
          changes
              && last > before
              && (!holder.settings.writeBack() || session.changes.awaited() > before);
      CompletableFuture<Void> sent = session.journal.flush(waits ? last : 0);
      return () -> sent.thenApply(done -> Optional.of(value));
    }

    private Supplier<CompletableFuture<Optional<T>>> handle(DelegationSession session, Miss miss) {
      if (miss.need == Miss.Need.DELEGATION) {
        return outside();
      }
      Node node = miss.node();
      if (miss.need == Miss.Need.MASTER || ++attempts > MAX_ATTEMPTS) {
        if (node.isDirectory() && !node.plain) {
          session.backOff(node.root()); // It has another writer, or needs a delegation of its own.
        } else {
          session.giveUp(node.root());
        }
        return leaveToCaller();
      }
      TreeLoader loader = new TreeLoader(holder, session);
      if (miss.need == Miss.Need.ALLOWANCE) {
        return retryAfter(loader.refill(node));
      }
      if (miss.need == Miss.Need.LISTING) {
        return retryAfter(loader.list(node));
      }
      CompletableFuture<Boolean> refreshed = loader.refresh(node);
      return () ->
          refreshed.thenCompose(usable -> {
            if (usable) {
              fetched.add(node);
            }
            return attempt();
          });
    }

    private Supplier<CompletableFuture<Optional<T>>> outside() {
      Optional<CompletableFuture<Void>> asked = wanted.flatMap(sessions::noteChange);
      wanted = Optional.empty();
      return asked.isPresent() ? retryAfter(asked.get()) : leaveToCaller();
    }

    /** An ordinary change must not overtake the delayed ones. */
    private Supplier<CompletableFuture<Optional<T>>> leaveToCaller() {
      CompletableFuture<Void> ready = changes ? content.allSent() : holder.flushing;
      return () -> ready.thenApply(done -> Optional.empty());
    }

    private Supplier<CompletableFuture<Optional<T>>> retryAfter(CompletableFuture<?> awaited) {
      return () -> awaited.thenCompose(done -> attempt());
    }
  }
}
