package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.log.LogEntryCodec;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the metadata from the log directory of a stopped master, which it only reads. Blocks.
 *
 * <p>All entries are applied, because a master does not record which of them are committed. The
 * last ones may have been acknowledged without this master learning of it. If they were not, their
 * clients were told that the outcome is unknown. Raft would commit the same entries if it elected
 * this master.
 */
public final class OfflineReplay {
  private final ReplicatedState state = new ReplicatedState();
  private final Consumer<StateView> observer;
  private TermIndex position = TermIndex.valueOf(0, -1);

  /** The index of the newest checkpoint, even if it is corrupt. */
  private long checkpointIndex = -1;

  private @Nullable String checkpointDamage;
  private @Nullable String damage;

  private OfflineReplay(Consumer<StateView> observer) {
    this.observer = observer;
  }

  /**
   * Loads the newest intact checkpoint, and applies the log up to its end or to the first {@link
   * #damage}. Throws if that yields no metadata.
   */
  public static OfflineReplay of(Path folder) throws IOException {
    return of(folder, _ -> {});
  }

  /** Like {@link #of(Path)}, and shows the metadata after each operation. */
  public static OfflineReplay of(Path folder, Consumer<StateView> observer) throws IOException {
    OfflineReplay replay = new OfflineReplay(observer);
    replay.loadCheckpoint(InterruptedInstallation.checkpoints(folder));
    replay.applySegments(LogExtent.segments(folder));
    if (replay.state.read(StateView::clusterId).isEmpty()) {
      throw new LeaseFsException(
          replay.damage == null ? ErrorCode.NOT_FOUND : ErrorCode.CORRUPT,
          replay.damage().orElse(folder + ": holds no metadata"),
          "use the directory of another master, or restore an earlier backup");
    }
    return replay;
  }

  public String cluster() {
    return state.read(StateView::clusterId).orElseThrow();
  }

  /** The index of the last entry that was applied. */
  public long index() {
    return position.getIndex();
  }

  /** Why the entries after {@link #index} cannot be read, if the master had logged any. */
  public Optional<String> damage() {
    return Optional.ofNullable(damage);
  }

  /** Durably writes the metadata as a backup. */
  public Backup writeBackup(Path file) throws IOException {
    Backups.write(state, position, file);
    return Backups.extract(file, OutputStream.nullOutputStream());
  }

  private void loadCheckpoint(Path directory) throws IOException {
    List<TermIndex> newestFirst =
        Files.notExists(directory) ? List.of() : CheckpointStore.positions(directory);
    for (TermIndex checkpoint : newestFirst) {
      checkpointIndex = Math.max(checkpointIndex, checkpoint.getIndex());
      Path file = directory.resolve(CheckpointStore.name(checkpoint));
      try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
        state.readCheckpoint(in);
        position = checkpoint;
        return;
      } catch (AccessDeniedException e) {
        throw e;
      } catch (IOException | LeaseFsException e) {
        checkpointDamage = file + ": " + e.getMessage();
      }
    }
  }

  private void applySegments(NavigableMap<Long, Path> segments) throws IOException {
    long first = Objects.requireNonNullElse(segments.floorKey(index() + 1), 0L);
    for (var segment : segments.tailMap(first).entrySet()) {
      Path file = segment.getValue();
      try {
        if (!applySegment(file, segment.getKey())) {
          break;
        }
      } catch (AccessDeniedException e) {
        throw e;
      } catch (IOException e) {
        damage = file + ": " + e.getMessage();
        break;
      }
    }
    if (index() < checkpointIndex) {
      damage = checkpointDamage;
    }
  }

  /** Returns false if the rest of the log is older than the checkpoint. */
  private boolean applySegment(Path file, long begins) throws IOException {
    requireApplied(begins - 1);
    boolean open = LogDirectory.isOpenSegment(file);
    if (!open && LogExtent.lastEntry(file) <= index()) {
      return true;
    }
    TornTail.Content content = TornTail.content(Files.readAllBytes(file));
    for (ByteBuffer bytes : content.entries()) {
      LogEntryProto entry = LogEntryProto.parseFrom(bytes);
      if (entry.getIndex() <= index()) {
        continue;
      }
      if (entry.getTerm() < position.getTerm()) {
        // A deposed leader's entries, which the checkpoint of a later leader has replaced.
        return false;
      }
      requireApplied(entry.getIndex() - 1);
      apply(entry);
    }
    if (!open) {
      requireApplied(LogExtent.lastEntry(file));
    } else if (content.endsCorrupt()) {
      throw new IOException("the end of the log is damaged");
    }
    return true;
  }

  private void requireApplied(long index) throws IOException {
    if (index() < index) {
      throw new IOException("log entry " + (index() + 1) + " is damaged or missing");
    }
  }

  private void apply(LogEntryProto entry) {
    if (entry.hasStateMachineLogEntry()) {
      byte[] data = entry.getStateMachineLogEntry().getLogData().toByteArray();
      for (Operation operation : LogEntryCodec.decode(data)) {
        var _ = state.apply(entry.getIndex(), entry.getTerm(), operation);
        var _ =
            state.read(view -> {
              observer.accept(view);
              return view;
            });
      }
    } else {
      state.skip(entry.getIndex());
    }
    position = TermIndex.valueOf(entry);
  }
}
