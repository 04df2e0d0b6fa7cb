package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * One client's deletion workload. It creates files, writes to them and deletes each: during a
 * write, after all acknowledgements or after the close; permanently or to the trash and back; alone
 * or with its directory. It also writes to files that other clients delete meanwhile.
 *
 * <p>A permanently deleted file must be gone, its records do not count as lost, and its remaining
 * writers must get an error. A file restored from the trash must have every acknowledged record.
 * The workload has a separate random source.
 */
public final class DeletionWorkload {
  private static final long MILLI = 1_000_000;

  /**
   * One in this many turns creates a file. The next constant is for opening another client's file.
   */
  private static final int CREATE_ONE_IN = 16;

  private static final int VISITS_ONE_IN = 8;

  /** The most files that a client writes to at once. */
  private static final int MAX_OPEN_FILES = 3;

  /** Without faults, a deleted file is sealed and purged within this time. */
  private static final long SEALED_NANOS = 5_000 * MILLI;

  private static final int MAX_RECORDS = 8;
  private static final int MAX_BYTES = 5_000;

  /** A file that will be deleted. */
  public static final class Spare {
    private final FilePath path;

    /** The path to delete: the file or its directory. */
    private final FilePath top;

    /** Whether its deletion was requested, so that it may be missing. */
    private boolean deleteRequested;

    /** Whether its deletion was ever requested. A NOT_FOUND answer may date from that time. */
    private boolean everDeleteRequested;

    /** Whether its permanent deletion was acknowledged. */
    private boolean deleted;

    private long deletedAt;

    Spare(FilePath path, FilePath top) {
      this.path = path;
      this.top = top;
    }

    @Override
    public String toString() {
      return path.text();
    }
  }

  /** One open of a file for writing. */
  private static final class Writing {
    private final Spare spare;
    private final AsyncAppender appender;
    private final boolean mine;
    private int left;
    private int inFlight;
    private boolean last;
    private boolean closed;

    Writing(Spare spare, AsyncAppender appender, boolean mine, int left) {
      this.spare = spare;
      this.appender = appender;
      this.mine = mine;
      this.left = left;
    }
  }

  private final EventLoop loop;
  private final ClientStack stack;
  private final SimulatedProcess process;
  private final RecordLedger records;
  private final SimulatedClient client;

  /** The files that any client may write to. */
  private final List<Spare> shared;

  private final Random random;
  private final List<Writing> writings = new ArrayList<>();
  private final List<Spare> trashed = new ArrayList<>();
  private int created;
  private int busy;
  private boolean finishing;

  /**
   * @param client the process that owns these files
   * @param shared the files that any client may write to
   */
  DeletionWorkload(
      SimulatedClient client, RecordLedger records, List<Spare> shared, Random random) {
    this.stack = client.stack();
    this.loop = stack.loop;
    this.process = stack.process;
    this.records = records;
    this.client = client;
    this.shared = shared;
    this.random = random;
  }

  /** Occasionally creates a file or opens another client's. */
  void turn() {
    if (finishing || writings.size() + busy >= MAX_OPEN_FILES) {
      return;
    }
    if (random.nextInt(CREATE_ONE_IN) == 0) {
      make();
    } else if (!shared.isEmpty() && random.nextInt(VISITS_ONE_IN) == 0) {
      visit(shared.get(random.nextInt(shared.size())));
    }
  }

  // ---- creating and writing -----------------------------------------------------------------

  private void make() {
    String name = "spare-" + client.writer() + "-" + ++created;
    boolean inDirectory = random.nextInt(3) == 0;
    FilePath top = FilePath.parse("/" + name);
    Spare spare = new Spare(inDirectory ? FilePath.parse("/" + name + "/file") : top, top);
    CreateFile request = stack.streamedFile(spare.path, true, CellFiles.CHUNK_BYTES);
    busy++;
    Futures.onDone(
        stack.openFiles.create(request),
        appender -> {
          busy--;
          records.opened(spare.path, 0);
          if (random.nextBoolean()) {
            shared.add(spare);
          }
          write(new Writing(spare, appender, true, random.nextInt(MAX_RECORDS)));
        },
        failure -> {
          busy--;
          stack.gaveUpOpening(failure);
          loop.note(process.host() + " has not made " + spare + ": " + failure);
        });
  }

  private void visit(Spare spare) {
    if (writings.stream().anyMatch(writing -> writing.spare == spare)) {
      return;
    }
    busy++;
    Futures.onDone(
        stack.openFiles.openForWrite(spare.path, 0),
        appender -> {
          busy--;
          write(new Writing(spare, appender, false, 1 + random.nextInt(3 * MAX_RECORDS)));
        },
        failure -> {
          busy--;
          loop.note(process.host() + " cannot open " + spare + ": " + failure);
          mayBeMissing(spare, failure.code());
          if (spare.deleted) {
            shared.remove(spare);
          }
        });
  }

  private void mayBeMissing(Spare spare, ErrorCode code) {
    if (code == ErrorCode.NOT_FOUND && !spare.everDeleteRequested) {
      loop.violated("I6", spare + " is not found, and nobody has deleted it");
    }
  }

  private void write(Writing writing) {
    loop.note(process.host() + " writes to " + writing.spare);
    writings.add(writing);
    step(writing);
  }

  /** Appends the next record after each pause, and finally deletes or closes the file. */
  private void step(Writing writing) {
    if (writing.closed) {
      return;
    }
    if (finishing) {
      finish(writing);
      return;
    }
    if (writing.left-- > 0) {
      append(writing);
    } else if (writing.mine && !writing.spare.deleteRequested) {
      end(writing);
    } else if (!writing.mine && !writing.spare.deleteRequested) {
      close(writing, () -> {});
      return;
    } else if (random.nextInt(8) == 0) {
      // A writer that continues instead will eventually get NOT_FOUND.
      close(writing, () -> {});
      return;
    } else {
      append(writing);
    }
    var _ = process.after(pause(), () -> step(writing));
  }

  private long pause() {
    return (10 + random.nextInt(200)) * MILLI;
  }

  private void append(Writing writing) {
    Spare spare = writing.spare;
    boolean gone = spare.deleted && finishing && loop.now() - spare.deletedAt >= SEALED_NANOS;
    int length = RecordLedger.HEADER_BYTES + random.nextInt(MAX_BYTES);
    RecordLedger.Entry record =
        records.submit(spare.path, client.writer(), client.nextNumber(), length, 0);
    writing.inFlight++;
    Futures.onDone(
        writing.appender.append(record.bytes()),
        written -> {
          writing.inFlight--;
          if (written.result().isEmpty()) {
            loop.violated("I6", record + " acknowledged without a place");
            return;
          }
          records.acknowledged(record, written.result().get());
          if (gone) {
            loop.violated(
                "I19", record + " is acknowledged in a file that was deleted long before");
          }
          if (writing.last) {
            finish(writing);
          }
        },
        failure -> {
          writing.inFlight--;
          records.failed(record, failure.code());
          mayBeMissing(spare, failure.code());
          if (gone && failure.code() != ErrorCode.NOT_FOUND) {
            loop.violated(
                "I19", record + " is written to a deleted file and is not told so: " + failure);
          }
          if (!writing.closed) {
            close(writing, () -> {});
          }
        });
  }

  private void close(Writing writing, Runnable then) {
    writing.closed = true;
    busy++;
    Futures.onDone(
        writing.appender.close(Optional.empty(), false),
        status -> {
          busy--;
          writings.remove(writing);
          then.run();
        },
        failure -> {
          busy--;
          loop.note(process.host() + " cannot close " + writing.spare + ": " + failure);
          mayBeMissing(writing.spare, failure.code());
          if (process.isAlive() && failure.code() != ErrorCode.NOT_FOUND) {
            var _ = process.after(200 * MILLI, () -> close(writing, then));
            return;
          }
          writings.remove(writing);
          then.run();
        });
  }

  // ---- deleting -----------------------------------------------------------------------------

  private void end(Writing writing) {
    Spare spare = writing.spare;
    switch (random.nextInt(4)) {
      case 0 -> {
        append(writing); // races with the deletion
        delete(spare);
      }
      case 1 -> delete(spare);
      case 2 -> close(writing, () -> delete(spare));
      default -> toTrash(spare);
    }
    if (spare.deleteRequested) {
      writing.left = random.nextInt(MAX_RECORDS);
    }
    if (random.nextBoolean()) {
      client.read(spare.path, ReadMode.DEFAULT, false, () -> {});
    }
  }

  private boolean isDirectory(Spare spare) {
    return !spare.top.equals(spare.path);
  }

  private void delete(Spare spare) {
    gone(spare);
    busy++;
    Futures.onDone(
        stack.delete(spare.top, isDirectory(spare), true),
        done -> {
          busy--;
          spare.deleted = true;
          spare.deletedAt = loop.now();
          loop.note(process.host() + " has deleted " + spare);
          checkAbsent(spare);
        },
        failure -> {
          busy--;
          loop.note(process.host() + " does not know whether it has deleted " + spare);
          if (failure.code() == ErrorCode.NOT_FOUND) {
            loop.violated("I9", spare.top + " is told to be deleted already: " + failure);
          }
        });
  }

  private void gone(Spare spare) {
    spare.deleteRequested = true;
    spare.everDeleteRequested = true;
    records.mayBeGone(spare.path);
  }

  private void checkAbsent(Spare spare) {
    Futures.onDone(
        stack.stat(spare.path),
        status -> loop.violated("I9", spare + " was deleted and is there: " + status),
        failure -> {});
  }

  private void toTrash(Spare spare) {
    gone(spare);
    busy++;
    Futures.onDone(
        stack.delete(spare.top, isDirectory(spare), false),
        done -> {
          busy--;
          trashed.add(spare);
          loop.note(process.host() + " has put into the trash " + spare);
          if (finishing) {
            restore(spare);
          } else {
            var _ = process.after(10 * pause(), () -> restore(spare));
          }
        },
        failure -> {
          busy--;
          loop.note(process.host() + " does not know whether it has put into the trash " + spare);
        });
  }

  /** Restores the file. The trash expires earlier only if a master's wall clock jumps by a day. */
  private void restore(Spare spare) {
    if (!trashed.remove(spare)) {
      return;
    }
    busy++;
    Futures.onDone(
        stack.router.change("restore " + spare.top, (master, id) -> master.restore(id, spare.top)),
        status -> {
          busy--;
          loop.note(process.host() + " has got back " + spare);
          records.isBack(spare.path);
          spare.deleteRequested = false;
          client.read(spare.path, ReadMode.DEFAULT, false, () -> {});
        },
        failure -> {
          busy--;
          loop.note(process.host() + " has not got back " + spare + ": " + failure);
          if (failure.code() == ErrorCode.NOT_FOUND
              && !stack.swarm.faults().contains(Swarm.Fault.WALL_STEP)) {
            loop.violated("I6", spare + " is not in the trash any more: " + failure);
          }
        });
  }

  // ---- finishing ----------------------------------------------------------------------------

  /** Restores everything in the trash, appends one last record to each file, and closes it. */
  void finish() {
    finishing = true;
    List.copyOf(trashed).forEach(this::restore);
    List.copyOf(writings).forEach(this::finish);
  }

  private void finish(Writing writing) {
    if (writing.closed) {
      return;
    }
    if (!writing.last) {
      writing.last = true;
      append(writing);
    } else if (writing.inFlight == 0) {
      close(writing, () -> {});
    }
  }

  /** Returns whether all files are closed and all requests answered. */
  boolean isDone() {
    return busy == 0 && writings.isEmpty();
  }

  /** Describes the unfinished work, for failure reports. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Writing writing : writings) {
      text.append(writing.appender).append(" underWay=").append(writing.inFlight).append("; ");
    }
    return busy == 0 ? text.toString() : text + "busy=" + busy + "; ";
  }
}
