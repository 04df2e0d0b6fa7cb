package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for data that moves between the files of one directory tree. Each write is one cell of a
 * fixed size that holds the write's number. At the end, every acknowledged cell must be in exactly
 * one file, next to the cells that it was seen with, and no refused cell may be anywhere.
 */
public final class CellLedger {
  private static final long RETRY_NANOS = 200_000_000;

  /** One write of one cell. */
  final class Write {
    private final int number;
    private final boolean deletable;
    private final long submittedStep;

    /** The write that created the cell: this one, unless it is an overwrite. */
    private final Write cell;

    /** Null for a put, which names no existing file. */
    private final @Nullable FileId file;

    private long offset = -1;
    private boolean present;
    private boolean refused;

    private Write(@Nullable Write overwritten, @Nullable FileId file, boolean deletable) {
      this.number = writes.size();
      this.cell = overwritten == null ? this : overwritten;
      this.file = file;
      this.deletable = deletable;
      this.submittedStep = loop.steps();
      writes.add(this);
    }

    ByteBuffer bytes() {
      ByteBuffer bytes = ByteBuffer.allocate(cellBytes);
      while (bytes.hasRemaining()) {
        bytes.putInt(magic).putInt(number);
      }
      return bytes.flip();
    }

    void acknowledged() {
      present = true;
    }

    void acknowledgedAt(long fileOffset) {
      present = true;
      offset = fileOffset;
    }

    /** Records that the write was reported to have had no effect. */
    void refused() {
      refused = true;
      if (present) {
        violated(this + " is refused after it was read");
      }
    }

    @Override
    public String toString() {
      return "write " + number + " below " + root;
    }
  }

  private final EventLoop loop;
  private final String name;
  private final FilePath root;
  private final int cellBytes;
  private final int magic;
  private final List<Write> writes = new ArrayList<>();

  /** Cells that were once consecutive in a file, and therefore stay so. */
  private final List<List<Write>> runs = new ArrayList<>();

  /**
   * @param name the invariant name under which violations are reported
   */
  CellLedger(EventLoop loop, String name, FilePath root, int cellBytes) {
    this.loop = loop;
    this.name = name;
    this.root = root;
    this.cellBytes = cellBytes;
    this.magic = root.text().hashCode();
  }

  boolean covers(FilePath path) {
    return path.isWithin(root);
  }

  int cellBytes() {
    return cellBytes;
  }

  /**
   * @param deletable whether the file may be deleted, replaced or truncated
   */
  Write put(boolean deletable) {
    return new Write(null, null, deletable);
  }

  Write append(FileId file, boolean deletable) {
    return new Write(null, file, deletable);
  }

  Write overwrite(FileId file, Write cell) {
    return new Write(cell, file, false);
  }

  void consecutive(List<Write> cells) {
    if (cells.stream().noneMatch(cell -> cell.deletable)) {
      runs.add(cells);
    }
  }

  /** Checks what a reader saw, and returns its cells. */
  List<Write> read(FilePath path, ByteBuffer content) {
    List<Write> cells = cellsOf(parse(path, content));
    consecutive(cells);
    return cells;
  }

  /**
   * A restored file has no chunk that it gained after the backup. So whatever was written later and
   * is in the file must have been written to that very file.
   */
  void checkRestored(FileStatus file, ByteBuffer content, long backupStep) {
    for (Write write : parse(file.path(), content)) {
      if (write.submittedStep > backupStep && !file.id().equals(write.file)) {
        loop.violated(
            RestoreRules.NAME, file.path() + " shows " + write + ", made to file " + write.file);
      }
    }
  }

  private static List<Write> cellsOf(List<Write> found) {
    return found.stream().map(write -> write.cell).toList();
  }

  private List<Write> parse(FilePath path, ByteBuffer content) {
    List<Write> found = new ArrayList<>();
    for (int at = 0; at < content.limit(); at += cellBytes) {
      int number = content.limit() - at < cellBytes ? -1 : content.getInt(at + Integer.BYTES);
      Write write = number >= 0 && number < writes.size() ? writes.get(number) : null;
      if (write == null || !write.bytes().equals(content.slice(at, cellBytes))) {
        violated(path + " has bytes at " + at + " that were never written");
        break;
      }
      if (write.refused) {
        violated(write + " was refused and is in " + path);
      }
      write.present = true;
      found.add(write);
    }
    return found;
  }

  /** Reads and checks all files once the workload has stopped, retrying until that succeeds. */
  public void audit(SimulatedWorld world, ClientStack reader, Runnable done) {
    List<FileStatus> files = files(world);
    Map<FileStatus, ByteBuffer> contents = new LinkedHashMap<>();
    CompletableFuture<?> reads =
        Futures.forEach(
            files,
            file ->
                reader
                    .readAll(file.id(), file.path())
                    .thenAccept(content -> contents.put(file, content)));
    Runnable again = () -> reader.process.after(RETRY_NANOS, () -> audit(world, reader, done));
    Futures.onDone(
        reads,
        _ -> {
          // A dead client's last request may have been applied meanwhile.
          if (files.equals(files(world))) {
            checkFinal(contents);
            done.run();
          } else {
            again.run();
          }
        },
        _ -> again.run());
  }

  private List<FileStatus> files(SimulatedWorld world) {
    return world.read(view -> Trees.below(view, root)).stream()
        .filter(status -> !status.folder())
        .toList();
  }

  private void checkFinal(Map<FileStatus, ByteBuffer> contents) {
    Set<Write> stored = new HashSet<>();
    Set<Write> overwritten = new HashSet<>();
    List<List<Write>> files = new ArrayList<>();
    contents.forEach((file, content) -> {
      List<Write> found = parse(file.path(), content);
      for (int i = 0; i < found.size(); i++) {
        Write cell = found.get(i).cell;
        loop.evaluated(name);
        if (!stored.add(cell)) {
          violated(cell + " is stored twice, once in " + file.path());
        }
        if (found.get(i) != cell) {
          overwritten.add(cell);
        }
        if (file.id().equals(cell.file)
            && cell.offset >= 0
            && cell.offset != (long) i * cellBytes) {
          violated(cell + " was acknowledged at " + cell.offset + " and is cell " + i);
        }
      }
      files.add(cellsOf(found));
    });
    for (Write write : writes) {
      Set<Write> expectedIn = write.cell == write ? stored : overwritten;
      if (write.present && !write.deletable && !expectedIn.contains(write.cell)) {
        violated(write + " was acknowledged or read, and is lost");
      }
    }
    for (List<Write> run : runs) {
      if (!run.isEmpty()
          && files.stream().allMatch(file -> Collections.indexOfSubList(file, run) < 0)) {
        violated(run + " were consecutive, and are not any more");
      }
    }
  }

  private void violated(String message) {
    loop.violated(name, message);
  }
}
