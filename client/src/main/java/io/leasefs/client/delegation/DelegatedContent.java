package io.leasefs.client.delegation;

import io.leasefs.client.file.DelegatedFiles;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.Resize;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.small.Draft;
import io.leasefs.common.api.Frame;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** Serves the open files of a client from its delegations. Thread-safe; never blocks. */
final class DelegatedContent implements DelegatedFiles {
  /** While more files are being written, none keeps its writers after a close. */
  private static final int MAX_KEPT_WRITERS = 64;

  private final Holder holder;
  private final Monitor monitor;
  private final Sessions sessions;
  private final OpenFiles openings;

  /** Guarded by the monitor. */
  private long lastTenure;

  DelegatedContent(Holder holder, Sessions sessions, OpenFiles openings) {
    this.holder = holder;
    this.monitor = holder.monitor;
    this.sessions = sessions;
    this.openings = openings;
  }

  /** In the default mode, appending to the replicas costs less than a rewrite for each write. */
  @Override
  public boolean write(FileId file, long offset, ByteBuffer source, boolean awaited) {
    return underLock(
        file,
        false,
        (session, node) -> {
          boolean unsent = session.contents.isUnsent(node);
          long at = offset == Descriptor.APPEND ? node.length : offset;
          boolean written =
              (unsent || !awaited || holder.settings.writeBack())
                  && session.contents.write(node, at, source, holder.wallMillis());
          return (written || !unsent) && keptInMemory(session, node, written);
        });
  }

  @Override
  public CompletableFuture<Void> awaitRoom() {
    return monitor.call(() -> {
      DelegationSession session = sessions.latest();
      return session != null && session.contents.commitIfExcessive()
          ? session.flushed()
          : CompletableFuture.completedFuture(null);
    });
  }

  @Override
  public boolean resize(FileId file, long length, Resize direction, boolean skipTrash) {
    return underLock(
        file,
        false,
        (session, node) ->
            session.contents.has(node)
                && (!direction.changes(node.length, length)
                    || keptInMemory(
                        session,
                        node,
                        (length == 0 && !skipTrash)
                            ? session.contents.replace(node, holder.wallMillis())
                            : session.contents.resize(node, length, holder.wallMillis()))));
  }

  /** After a refusal the writers take over, so the memory must not be read any more. */
  private static boolean keptInMemory(DelegationSession session, Node file, boolean changed) {
    if (changed) {
      session.commitSoon();
    } else {
      session.contents.release(file);
    }
    return changed;
  }

  @Override
  public OptionalLong read(FileId file, long offset, ByteBuffer target) {
    return underLock(
        file,
        OptionalLong.empty(),
        (session, node) -> {
          ByteBuffer content = session.contents.content(node).orElse(null);
          if (content == null) {
            return OptionalLong.empty();
          }
          int from = (int) Math.min(offset, node.length);
          target.put(content.slice(from, Math.min(content.remaining() - from, target.remaining())));
          return OptionalLong.of(node.length);
        });
  }

  @Override
  public Optional<HandOver> handOver(FileId file) {
    return underLock(
        file,
        Optional.empty(),
        (session, node) -> {
          if (!session.contents.isUnsent(node)) {
            return Optional.empty();
          }
          ByteBuffer content = session.contents.content(node).orElseThrow();
          Draft creation = session.contents.handOver(node);
          holder.writing.add(file);
          return Optional.of(
              new HandOver(
                  content, creation.applied().thenCompose(open -> openings.opened(open, 0, true))));
        });
  }

  @Override
  public CompletableFuture<Void> commit(FileId file) {
    return monitor.call(() -> {
      DelegationSession session = sessions.current();
      Node node = session == null ? null : session.trees.known(file);
      if (session == null || node == null) {
        return holder.flushing.copy();
      }
      session.contents.commit(node);
      boolean waits = !holder.settings.writeBack() || session.journal.isFull();
      return session.journal.flush(waits ? node.sequence : 0).exceptionally(reported -> null);
    });
  }

  @Override
  public CompletableFuture<Boolean> sync(FileId file) {
    return monitor
        .call(() -> {
          DelegationSession session = sessions.current();
          Node node = session == null ? null : session.trees.known(file);
          if (session != null && node != null) {
            session.contents.commitSynced(node);
          }
          boolean synced = session != null && node != null && session.contents.isSynced(node);
          return allSent().thenApply(sent -> synced);
        })
        .thenApply(synced -> {
          monitor.run(() -> holder.lateErrors.report(file));
          return synced;
        });
  }

  @Override
  public CompletableFuture<Boolean> settle(FileId file) {
    return monitor.call(() -> {
      DelegationSession session = sessions.current();
      Node node = session == null ? null : session.trees.known(file);
      if (session == null || node == null) {
        CompletableFuture<Void> sent =
            session == null
                ? holder.flushing
                : CompletableFuture.allOf(holder.flushing, session.journal.flushRemoval(file));
        return sent.handle((done, reported) -> false);
      }
      session.contents.commit(node);
      return session.journal.flush(node.sequence).handle((sent, failure) -> failure == null);
    });
  }

  @Override
  public CompletableFuture<Void> beforeWriters(FileId file) {
    return monitor.call(() -> {
      holder.writing.add(file);
      sessions.keepOpen();
      DelegationSession session = sessions.current();
      Node node = session == null ? null : session.trees.known(file);
      if (session != null && node != null) {
        session.contents.release(node);
      }
      return allSent();
    });
  }

  /** Completes when the cluster has the whole journal, or it is lost. Needs the lock. */
  CompletableFuture<Void> allSent() {
    DelegationSession session = sessions.current();
    return session == null
        ? holder.flushing.copy()
        : CompletableFuture.allOf(holder.flushing, session.flushed());
  }

  @Override
  public void acknowledged(FileId file, long offset, int bytes, long writtenMillis) {
    update(
        file,
        node -> {
          node.sparse |= offset - node.length >= Frame.PIECE;
          if (node.current) {
            node.length =
                offset == Descriptor.APPEND
                    ? node.length + bytes
                    : Math.max(node.length, offset + bytes);
            written(node, writtenMillis);
          }
        });
  }

  @Override
  public void resized(FileId file, long length, Resize direction, long millis) {
    update(
        file,
        node -> {
          if (node.current && direction.changes(node.length, length)) {
            node.sparse |= length - node.length >= Frame.PIECE;
            node.length = length;
            written(node, millis);
          }
        });
  }

  @Override
  public void punched(FileId file, long millis) {
    update(
        file,
        node -> {
          node.sparse = true;
          written(node, millis);
        });
  }

  private static void written(Node node, long millis) {
    // Acknowledgements come in any order, and may follow a change of attributes.
    boolean setAhead = node.modifiedMillis > node.changedMillis;
    node.modifiedMillis = setAhead ? millis : Math.max(node.modifiedMillis, millis);
    node.changedMillis = Math.max(node.changedMillis, millis);
    node.contentVersion = FileDetails.UNSETTLED;
  }

  @Override
  public void changedByWriters(FileId file) {
    update(file, node -> node.current = false);
  }

  @Override
  public void writersClosed(FileId file) {
    boolean unused =
        monitor.callUnderLock(() -> {
          boolean wasWriting = holder.writing.remove(file);
          if (wasWriting) {
            holder.closedDuringLookups.forEach(closed -> closed.add(file));
            changedByWriters(file);
          }
          return wasWriting;
        });
  }

  @Override
  public boolean mayKeepWriters(FileId file) {
    return underLock(file, false, (session, node) -> holder.writing.size() <= MAX_KEPT_WRITERS);
  }

  @Override
  public long tenure(FileId file) {
    return underLock(
        file,
        0L,
        (session, node) -> {
          if (node.plain && node.tenure == 0) {
            node.tenure = ++lastTenure;
          }
          return node.plain ? node.tenure : 0;
        });
  }

  private void update(FileId file, Consumer<Node> change) {
    boolean unused =
        underLock(
            file,
            false,
            (session, node) -> {
              change.accept(node);
              return true;
            });
  }

  private <T> T underLock(FileId file, T otherwise, BiFunction<DelegationSession, Node, T> body) {
    return monitor.callUnderLock(() -> {
      DelegationSession session = sessions.current();
      Node node = session == null ? null : session.trees.known(file);
      return session == null || node == null ? otherwise : body.apply(session, node);
    });
  }
}
