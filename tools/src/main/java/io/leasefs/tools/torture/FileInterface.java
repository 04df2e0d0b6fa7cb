package io.leasefs.tools.torture;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.base.Throwables;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.torture.Reply.Outcome;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystem;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/** A mount or the NIO provider, as the workloads use it. Thread-safe. */
final class FileInterface implements FileView {
  private interface Call<T> {
    T run() throws IOException;
  }

  private interface Action {
    void run() throws IOException;
  }

  private final String name;
  private final FileCalls calls;
  private final Optional<Frontend> mount;

  /** Whether each change is followed by a sync of its directory. */
  private final boolean syncs;

  private FileInterface(String name, FileCalls calls, Optional<Frontend> mount, boolean syncs) {
    this.syncs = syncs;
    this.name = name;
    this.calls = calls;
    this.mount = mount;
  }

  /** A change through a write-back mount counts only once it has been synced. */
  static FileInterface ofMount(Frontend mount, FileCalls calls, boolean writeBack) {
    return new FileInterface(mount.name(), calls, Optional.of(mount), writeBack);
  }

  static FileInterface ofNio(FileSystem files) {
    return new FileInterface("nio", new PathCalls(files), Optional.empty(), false);
  }

  /** The same interface, whose changes a write-back mount may lose after they have returned. */
  FileInterface withoutSyncs() {
    return new FileInterface(name, calls, mount, false);
  }

  /** Whether a new file may be only in a delegation's memory until it is closed. */
  boolean delaysCreation() {
    return mount.isPresent() && !syncs;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean isServing() {
    return mount.map(Frontend::isServing).orElse(true);
  }

  @Override
  public long servingNanos() {
    return mount.map(Frontend::servingNanos).orElseGet(System::nanoTime);
  }

  @Override
  public Map<String, Long> list(String directory) {
    Map<String, Long> lengths = new TreeMap<>();
    try (Handle listing = openDirectory(directory)) {
      for (String entry : listing.readDirectory(Integer.MAX_VALUE)) {
        if (!entry.equals(Tree.SUBDIRECTORY)) {
          Violation.unless(
              lengths.put(entry, length(directory + "/" + entry)) == null,
              entry + " is listed twice");
        }
      }
    }
    return lengths;
  }

  @Override
  public long length(String path) {
    Route route = route();
    return route.call(() -> calls.length(route.path(path)));
  }

  @Override
  public Content read(String path) {
    Route route = route();
    return new Content(route.call(() -> calls.readFile(route.path(path))));
  }

  void rename(String from, String to) {
    Route route = route();
    route.run(() -> calls.rename(route.path(from), route.path(to)));
    syncParent(route, to);
  }

  void link(String path, String existing) {
    Route route = route();
    route.run(() -> calls.link(route.path(path), route.path(existing)));
    syncParent(route, path);
  }

  int linkCount(String path) {
    Route route = route();
    return route.call(() -> calls.linkCount(route.path(path)));
  }

  void exchange(String path, String other) {
    Route route = route();
    route.run(() -> calls.exchange(route.path(path), route.path(other)));
    syncParent(route, path);
  }

  void punchHole(String path, long length) {
    Route route = route();
    route.run(() -> calls.punchHole(route.path(path), length));
    syncParent(route, path);
  }

  void putThroughUnnamedFile(String path, Content content) {
    Route route = route();
    route.run(() -> calls.putThroughUnnamedFile(route.path(path), content.bytes()));
    syncParent(route, path);
  }

  void delete(String path) {
    Route route = route();
    route.run(() -> calls.delete(route.path(path)));
    syncParent(route, path);
  }

  Handle open(String path, StandardOpenOption... options) {
    Route route = route();
    Set<StandardOpenOption> all = Set.of(options);
    long id = route.call(() -> calls.open(route.path(path), all));
    boolean writes = all.contains(WRITE) || all.contains(APPEND);
    Handle file = new Handle(route, id, writes ? () -> syncParent(route, path) : () -> {});
    if (all.contains(CREATE_NEW)) {
      try {
        syncParent(route, path);
      } catch (LeaseFsException unknown) {
        try (file) {
          throw unknown;
        }
      }
    }
    return file;
  }

  Handle openDirectory(String path) {
    Route route = route();
    return new Handle(route, route.call(() -> calls.openDirectory(route.path(path))), () -> {});
  }

  /** Goes to the process that has made the change, because no other knows of a loss. */
  private void syncParent(Route route, String path) {
    if (!syncs) {
      return;
    }
    String parent = route.path(path.substring(0, path.lastIndexOf('/')));
    try (Handle directory =
        new Handle(route, route.call(() -> calls.open(parent, Set.of(READ))), () -> {})) {
      directory.sync();
    } catch (LeaseFsException e) {
      throw unknownIfRejected(e);
    }
  }

  /** For a call that reports on earlier changes, some of which may have been applied. */
  private static LeaseFsException unknownIfRejected(LeaseFsException error) {
    return Outcome.of(error.code()) == Outcome.REJECTED
        ? new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, String.valueOf(error.getMessage()))
        : error;
  }

  private Route route() {
    return new Route(name, mount.map(Frontend::awaitProcess));
  }

  /**
   * Returns the client's error for a failure. Java exposes only a few error numbers of a mount, so
   * the others promise nothing.
   */
  static LeaseFsException errorOf(String name, IOException failure) {
    ErrorCode code =
        switch (failure) {
          case NoSuchFileException _ -> ErrorCode.NOT_FOUND;
          case FileAlreadyExistsException _ -> ErrorCode.ALREADY_EXISTS;
          case AccessDeniedException _ -> ErrorCode.PERMISSION;
          default -> ErrorCode.OUTCOME_UNKNOWN;
        };
    for (Throwable cause : Throwables.getCausalChain(failure)) {
      if (cause instanceof LeaseFsException known) {
        return busyIfInUse(known.saying(name + ": " + known.getMessage()));
      }
    }
    return new LeaseFsException(code, name + ": " + failure);
  }

  /** A mount that is killed or frozen after a close can still be the file's exclusive writer. */
  static LeaseFsException busyIfInUse(LeaseFsException error) {
    return error.code() == ErrorCode.FILE_IN_USE
        ? new LeaseFsException(ErrorCode.BUSY, String.valueOf(error.getMessage()))
        : error;
  }

  /** The process that serves a call, if it goes to a mount. */
  private record Route(String name, Optional<GuardedProcess> process) {
    String path(String clusterPath) {
      return process.map(GuardedProcess::address).orElse("") + clusterPath;
    }

    <T> T call(Call<T> call) {
      Supplier<T> translated =
          () -> {
            try {
              return call.run();
            } catch (IOException e) {
              throw errorOf(name, e);
            }
          };
      return process.isPresent() ? process.get().serve(translated) : translated.get();
    }

    void run(Action action) {
      var _ =
          call(() -> {
            action.run();
            return true;
          });
    }
  }

  /** An open file or directory. Not thread-safe. */
  final class Handle implements AutoCloseable {
    private final Route route;
    private final long id;
    private final Runnable afterChange;
    private boolean closed;

    private Handle(Route route, long id, Runnable afterChange) {
      this.afterChange = afterChange;
      this.route = route;
      this.id = id;
    }

    void seek(long position) {
      route.run(() -> calls.seek(id, position));
    }

    void write(Content data) {
      route.run(() -> calls.write(id, data.bytes()));
    }

    Content read() {
      return new Content(route.call(() -> calls.read(id)));
    }

    void sync() {
      route.run(() -> calls.sync(id));
    }

    void truncate(long length) {
      route.run(() -> calls.truncate(id, length));
      afterChange.run();
    }

    boolean tryLock() {
      return route.call(() -> calls.tryLock(id));
    }

    void unlock() {
      route.run(() -> calls.unlock(id));
    }

    List<String> readDirectory(int max) {
      return route.call(() -> calls.readDirectory(id, max));
    }

    /** Closes the file and reports lost writes. The earlier ones may have been applied. */
    void finish() {
      closed = true;
      try {
        route.run(() -> calls.close(id));
      } catch (LeaseFsException e) {
        throw unknownIfRejected(e);
      }
      afterChange.run();
    }

    @Override
    public void close() {
      if (!closed) {
        finish();
      }
    }
  }
}
