package io.leasefs.chunkserver.volume;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.chunkserver.session.ServerRecord;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.chunkserver.volume.KnownDisks.Mark;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.FeatureLevel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds, drains, removes and restores the disks of a running server. Thread-safe. */
public final class DiskAdministration {
  private static final Logger LOG = LoggerFactory.getLogger(DiskAdministration.class);

  /** Starts and stops the background work of a volume. */
  public interface Listener {
    void added(ChunkStore volume);

    void removed(DiskId disk, Optional<ChunkStore> volume);
  }

  private final VolumeSet volumes;
  private final VolumeHost host;
  private final ServerRecord record;
  private final Executor serial;
  private final Executor background;
  private final Listener listener;
  private final AtomicBoolean adding = new AtomicBoolean();

  /**
   * @param serial the executor on which the session writes the record and the incarnation
   * @param background opens directories, which may take long
   */
  public DiskAdministration(
      VolumeSet volumes,
      ServerRecord record,
      Executor serial,
      Executor background,
      Listener listener) {
    this.volumes = volumes;
    this.host = volumes.host();
    this.record = record;
    this.serial = serial;
    this.background = background;
    this.listener = listener;
    redirectRecord();
  }

  /** See {@link ChunkApi#changeDisk}. */
  public CompletableFuture<Void> apply(DiskChange change, String disk) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    run(
        serial,
        disk,
        result,
        () -> {
          if (change != DiskChange.PURGE) {
            requireLevel();
          }
          switch (change) {
            case ADD -> {
              add(disk, result);
              return;
            }
            case DRAIN -> drain(working(disk));
            case UNDRAIN ->
                volumes.change(volumes.known().without(find(disk), Mark.DRAINING), volumes.all());
            case REMOVE -> remove(find(disk));
            case PURGE -> purge(working(disk));
          }
          result.complete(null);
        });
    var _ = result.thenRun(() -> LOG.info("disk changed disk={} change={}", disk, change));
    return result;
  }

  /** Tries to open a disk that was missing or broken at start. */
  public CompletableFuture<Void> openLate(DiskId disk) {
    String path = volumes.known().pathOf(disk);
    CompletableFuture<Void> result = new CompletableFuture<>();
    run(
        background,
        path,
        result,
        () -> {
          ChunkStore volume = host.openExisting(path, disk);
          run(
              serial,
              path,
              result,
              () -> {
                if (volumes.known().pathOf(disk).equals(path)) {
                  admit(path, volume, volumes.mayBeOldImage(volume));
                } else {
                  close(volume);
                }
                result.complete(null);
              });
        });
    return result;
  }

  /** Brings the server's files on a returning volume up to date, and puts it back in service. */
  public CompletableFuture<Void> restore(ChunkStore volume) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    run(
        serial,
        volume.diskId().text(),
        result,
        () -> {
          if (!volumes.all().contains(volume)) {
            throw new IOException("the disk was removed");
          }
          host.call(volume, () -> copyRecordTo(volume));
          volumes.restore(volume);
          result.complete(null);
        });
    return result;
  }

  private void copyRecordTo(ChunkStore volume) throws IOException {
    record.copyTo(volume.progress().watchedDisk());
    host.raiseFormat(volume, record.featureLevel());
  }

  private void requireLevel() {
    if (record.featureLevel().equals(FeatureLevel.INITIAL)) {
      throw new LeaseFsException(
          ErrorCode.STARTING, "the server does not know the cluster's feature level yet");
    }
  }

  private void add(String path, CompletableFuture<Void> result) {
    KnownDisks known = volumes.known();
    if (volumes.working().stream().anyMatch(one -> known.pathOf(one.diskId()).equals(path))) {
      result.complete(null);
      return;
    }
    if (known.paths().containsValue(path)) {
      throw invalid(
          path + ": the disk that was there has failed",
          "it returns by itself if it works; to replace it, first run 'leasefs disk rm'");
    }
    if (adding.getAndSet(true)) {
      throw new LeaseFsException(ErrorCode.BUSY, "another disk is being added");
    }
    CompletableFuture<Void> added = new CompletableFuture<>();
    var _ =
        added.whenComplete((_, failure) -> {
          adding.set(false);
          var _ = failure == null ? result.complete(null) : result.completeExceptionally(failure);
        });
    run(
        background,
        path,
        added,
        () -> {
          ChunkStore volume = host.open(path);
          run(
              serial,
              path,
              added,
              () -> {
                // This process may have used the disk before, so its incarnation proves nothing.
                admit(path, volume, /* mayBeOldImage= */ true);
                added.complete(null);
              });
        });
  }

  private void admit(String path, ChunkStore volume, boolean mayBeOldImage) throws IOException {
    try {
      if (volumes.diskIds().contains(volume.diskId())) {
        throw invalid(
            path
                + ": the directory has disk "
                + volume.diskId()
                + ", which the server has at "
                + volumes.known().pathOf(volume.diskId()),
            "if the disk has moved, first remove the old path with 'leasefs disk rm'");
      }
      copyRecordTo(volume);
      if (volume.count() > 0 || !volume.unreadable().isEmpty()) {
        if (mayBeOldImage) {
          volume.markOpenReplicasFailed();
        }
        volume.health().fail("its replicas are being checked");
      }
      volumes.add(path, volume);
    } catch (IOException | LeaseFsException e) {
      close(volume);
      throw e;
    }
    redirectRecord();
    listener.added(volume);
  }

  private void drain(ChunkStore volume) throws IOException {
    if (volumes.working().stream()
        .allMatch(other -> other == volume || volumes.isDraining(other))) {
      throw invalid(
          "the server has no other disk that takes replicas",
          "add one first, or use 'leasefs node drain'");
    }
    volumes.change(volumes.known().with(volume.diskId(), Mark.DRAINING), volumes.all());
  }

  private void remove(DiskId disk) throws IOException {
    Optional<ChunkStore> opened =
        volumes.all().stream().filter(one -> one.diskId().equals(disk)).findFirst();
    opened.filter(volume -> volume.health().failure().isEmpty()).ifPresent(this::requireDrained);
    try {
      volumes.remove(disk);
    } catch (IOException | LeaseFsException e) {
      opened.ifPresent(ChunkStore::acceptNew);
      throw e;
    }
    redirectRecord();
    listener.removed(disk, opened);
    opened.ifPresent(this::close);
  }

  private void requireDrained(ChunkStore volume) {
    if (!volumes.isDraining(volume) || !volume.refuseNewIfEmpty()) {
      throw new LeaseFsException(
          ErrorCode.NOT_EMPTY,
          volumes.known().pathOf(volume.diskId()) + ": the disk is not drained",
          "run 'leasefs disk drain' with --wait first");
    }
  }

  private static void purge(ChunkStore volume) {
    volume
        .threads()
        .execute(() -> {
          try {
            volume.deleteQuarantined();
          } catch (IOException e) {
            LOG.warn("quarantined files remain disk={} error={}", volume.diskId(), e.toString());
          }
        });
  }

  private void close(ChunkStore volume) {
    try {
      host.close(volume);
    } catch (IOException e) {
      LOG.warn("disk cannot be closed disk={} error={}", volume.diskId(), e.toString());
    }
  }

  private DiskId find(String disk) {
    return volumes
        .known()
        .find(disk)
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.NOT_FOUND, disk + ": no such disk", "see them with 'leasefs disk ls'"));
  }

  private ChunkStore working(String disk) {
    DiskId id = find(disk);
    return volumes.working().stream()
        .filter(volume -> volume.diskId().equals(id))
        .findFirst()
        .orElseThrow(() -> invalid(disk + ": the disk is out of service"));
  }

  private void redirectRecord() {
    List<ServerRecord.FileReplacer> files = new ArrayList<>();
    List<ServerRecord.DirectoryFormat> formats = new ArrayList<>();
    for (ChunkStore volume : volumes.all()) {
      files.add((name, content) -> host.call(volume, () -> replaceFile(volume, name, content)));
      formats.add(level -> host.call(volume, () -> host.raiseFormat(volume, level)));
    }
    record.writeThrough(files, formats);
  }

  private static void replaceFile(ChunkStore volume, String name, ByteBuffer content)
      throws IOException {
    try {
      WholeFile.replace(volume.progress().unwatchedDisk(), name, content);
    } catch (IOException e) {
      throw volume.progress().failed(e);
    }
  }

  private static void run(
      Executor executor, String disk, CompletableFuture<Void> result, DiskCall step) {
    executor.execute(() -> {
      try {
        step.run();
      } catch (LeaseFsException e) {
        result.completeExceptionally(e);
      } catch (IOException e) {
        ErrorCode code =
            e instanceof DiskFullException
                ? ErrorCode.NO_SPACE
                : e instanceof TransientDiskException ? ErrorCode.BUSY : ErrorCode.INTERNAL;
        result.completeExceptionally(
            new LeaseFsException(code, disk + ": " + e.getMessage(), null, e));
      }
    });
  }
}
