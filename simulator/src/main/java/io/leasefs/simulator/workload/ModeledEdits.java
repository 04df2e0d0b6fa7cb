package io.leasefs.simulator.workload;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;
import static java.util.Objects.requireNonNull;

import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.Resize;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.workload.ModeledFiles.Entry;
import io.leasefs.simulator.workload.ModeledFiles.EntryType;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Makes one random change to {@link ModeledFiles} through their writer, valid in the model. */
final class ModeledEdits {
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
  private static final int MAX_WRITE = 300;

  private final ModeledFiles model;
  private final DelegatingClient client;
  private final DelegationRules rules;
  private final Random random;
  private final EventLoop loop;

  /** Whether the change uses a file that it has removed. */
  private boolean holds;

  ModeledEdits(ModeledFiles model, DelegationRules rules, Random random) {
    this.model = model;
    this.client = model.writer;
    this.rules = rules;
    this.random = random;
    this.loop = client.stack.loop;
  }

  CompletableFuture<?> makeOne() {
    List<FilePath> paths = List.copyOf(model.latest().keySet());
    int choice = paths.isEmpty() ? 0 : random.nextInt(paths.size() < 4 ? 12 : 10) + 1;
    if (choice == 0 || choice > 8) {
      FilePath path = newPath();
      return switch (random.nextInt(8)) {
        case 0 -> create(path, new PathChange.Mkdir(false, 0755), EntryType.DIRECTORY, 0755);
        case 1 -> create(path, new PathChange.CreateSymlink("target"), EntryType.SYMLINK, 0777);
        default -> createFile(path);
      };
    }
    FilePath path = paths.get(random.nextInt(paths.size()));
    Entry entry = requireNonNull(model.latest().get(path));
    boolean isLeaf = paths.stream().noneMatch(other -> other.parent().equals(path));
    if (entry.type() == EntryType.FILE && choice <= 4) {
      return require(path).thenCompose(client::openForWrite).thenCompose(file -> edit(path, file));
    }
    if (entry.type() != EntryType.SYMLINK && choice == 5) {
      return changeMode(path, entry);
    }
    return isLeaf && choice == 6 ? remove(path) : rename(path, entry);
  }

  /** A new name in the shared directory, or in one of the modeled directories directly in it. */
  private FilePath newPath() {
    FilePath top = model.directory.path();
    List<FilePath> parents =
        pathsOf(EntryType.DIRECTORY).stream().filter(p -> p.parent().equals(top)).toList();
    return (parents.isEmpty() || random.nextBoolean() ? top : pick(random, parents))
        .child(model.prefix + model.last());
  }

  private List<FilePath> pathsOf(EntryType type) {
    return model.latest().entrySet().stream()
        .filter(entry -> entry.getValue().type() == type)
        .map(Map.Entry::getKey)
        .toList();
  }

  private CompletableFuture<?> create(
      FilePath path, PathChange creation, EntryType type, int mode) {
    return require(path.parent())
        .thenCompose(parent -> {
          put(path, new Entry(type, mode, EMPTY, false));
          return client.namespace.create(parent, path.name(), NewEntry.of(creation));
        });
  }

  /** A few files are too large for a delegation's memory. */
  private CompletableFuture<?> createFile(FilePath path) {
    int first = random.nextInt(MAX_WRITE) + 1;
    int second =
        random.nextInt(60) == 0 ? SmallFiles.MAX_FILE_BYTES : random.nextInt(MAX_WRITE) + 1;
    ByteBuffer content = randomBytes(first + second);
    return require(path.parent())
        .thenCompose(parent -> {
          put(path, new Entry(EntryType.FILE, DelegatingClient.FILE_MODE, content, true));
          long start = loop.now();
          return client
              .createFile(parent, path.name())
              .thenCompose(file -> using(file, _ -> fill(path, file, content, first, start)));
        });
  }

  private CompletableFuture<?> fill(
      FilePath path, Descriptor file, ByteBuffer content, int first, long start) {
    return file.write(0, content.slice(0, first))
        .thenCompose(_ -> file.write(first, content.slice(first, content.limit() - first)))
        .thenCompose(_ -> {
          if (loop.now() == start && file.file().readInMemory(0, EMPTY).isPresent()) {
            model.dropLast(); // Nothing has been sent, so the name must come with all its data.
          }
          put(path, new Entry(EntryType.FILE, DelegatingClient.FILE_MODE, content, false));
          return random.nextInt(10) == 0
              ? file.flush().thenCompose(_ -> removeOpen(path, file))
              : finish(file);
        });
  }

  private CompletableFuture<?> edit(FilePath path, Descriptor file) {
    return using(file, _ -> random.nextInt(8) == 0 ? removeOpen(path, file) : write(path, file));
  }

  /** One append, overwrite or truncation, each of which is atomic. */
  private CompletableFuture<?> write(FilePath path, Descriptor file) {
    Entry old = requireNonNull(model.latest().get(path));
    int length = old.content().limit();
    int kind = length == 0 ? 0 : random.nextInt(4);
    int offset = kind < 2 ? length : random.nextInt(length);
    ByteBuffer data =
        randomBytes(
            1 + random.nextInt(kind < 2 ? MAX_WRITE : Math.min(MAX_WRITE, length - offset)));
    byte[] bytes =
        resized(old.content(), kind == 3 ? offset : Math.max(length, offset + data.limit()));
    if (kind != 3) {
      data.get(0, bytes, offset, data.limit());
    }
    put(path, new Entry(EntryType.FILE, old.mode(), ByteBuffer.wrap(bytes), false));
    long at = kind == 0 ? Descriptor.APPEND : offset;
    CompletableFuture<?> written =
        kind == 3
            ? file.resize(offset, Resize.EXACTLY)
            : random.nextBoolean() ? file.write(at, data) : file.writeThrough(at, data);
    return written.thenCompose(_ -> finish(file));
  }

  private CompletableFuture<Void> finish(Descriptor file) {
    return random.nextInt(6) == 0 ? file.sync().thenRun(this::synced) : file.close();
  }

  /** A sync also sends all earlier changes. */
  private void synced() {
    if (!model.abandoned) {
      rules.durable(model);
    }
  }

  /** The file must stay usable. */
  private CompletableFuture<Void> removeOpen(FilePath path, Descriptor file) {
    FileId id = file.file().id();
    ByteBuffer old = requireNonNull(model.latest().get(path)).content();
    ByteBuffer expected = ByteBuffer.wrap(resized(old, old.limit() + 1));
    return client
        .namespace
        .hold(id, path)
        .thenCompose(_ -> remove(path))
        .thenRun(() -> holds = true)
        .thenCompose(_ ->
            file.write(old.limit(), ByteBuffer.allocate(1))
                .thenCompose(_ -> file.flush())
                .thenCompose(_ -> client.read(file))
                .thenAccept(content -> {
                  if (!content.equals(expected) && !model.abandoned) {
                    rules.violated("the removed " + path + " has " + content);
                  }
                })
                .thenCompose(_ -> file.release())
                .thenCompose(_ -> client.namespace.setHeld(id, false).thenRun(() -> {})));
  }

  /** A hold ends with the client's session. */
  private <T> CompletableFuture<T> unlessHoldExpired(Throwable thrown) {
    LeaseFsException failure = Futures.failureOf(thrown);
    return CompletableFuture.failedFuture(
        holds && failure.code() == ErrorCode.NOT_FOUND
            ? new LeaseFsException(ErrorCode.FENCED, "the hold has ended: " + failure.getMessage())
            : failure);
  }

  private CompletableFuture<?> changeMode(FilePath path, Entry old) {
    int mode = 0700 | random.nextInt(0100);
    var change =
        new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
    return require(path)
        .thenCompose(status -> {
          put(path, new Entry(old.type(), mode, old.content(), false));
          return client.namespace.change(status.id(), status.path(), List.of(change));
        });
  }

  private CompletableFuture<?> remove(FilePath path) {
    return require(path.parent())
        .thenCompose(parent -> {
          change(path, state -> state.remove(path));
          return client.namespace.remove(parent, path.name(), 0);
        });
  }

  /** A file may replace another. A directory stays in its parent. */
  private CompletableFuture<?> rename(FilePath path, Entry entry) {
    List<FilePath> others = pathsOf(EntryType.FILE).stream().filter(p -> !p.equals(path)).toList();
    FilePath target =
        entry.type() == EntryType.DIRECTORY
            ? path.parent().child(model.prefix + model.last())
            : entry.type() == EntryType.FILE && !others.isEmpty() && random.nextBoolean()
                ? pick(random, others)
                : newPath();
    return require(path.parent())
        .thenCompose(from ->
            require(target.parent())
                .thenCompose(to -> {
                  change(target, state -> move(state, path, target));
                  return client.rename(from, path.name(), to, target.name());
                }));
  }

  private static void move(Map<FilePath, Entry> state, FilePath from, FilePath to) {
    for (FilePath path : List.copyOf(state.keySet())) {
      if (path.isWithin(from)) {
        String rest = path.text().substring(from.text().length());
        state.put(new FilePath(to.text() + rest), requireNonNull(state.remove(path)));
      }
    }
  }

  private CompletableFuture<FileStatus> require(FilePath path) {
    return model
        .lookUp(client, rules, path)
        .thenApply(found ->
            found.orElseThrow(
                () -> new LeaseFsException(ErrorCode.NOT_FOUND, path + " is missing")));
  }

  private void put(FilePath path, Entry entry) {
    change(path, state -> state.put(path, entry));
  }

  private void change(FilePath path, Consumer<Map<FilePath, Entry>> change) {
    model.change(path, change);
    loop.note(client + " changes " + path + " to " + model.latest().get(path));
  }

  private CompletableFuture<?> using(
      Descriptor file, Function<Descriptor, CompletableFuture<?>> calls) {
    return ClientStack.andFinally(calls.apply(file), _ -> file.release())
        .exceptionallyCompose(this::unlessHoldExpired);
  }

  private static byte[] resized(ByteBuffer content, int length) {
    byte[] bytes = new byte[length];
    content.get(0, bytes, 0, Math.min(length, content.limit()));
    return bytes;
  }

  private ByteBuffer randomBytes(int length) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) (1 + random.nextInt(255)));
    return ByteBuffer.wrap(bytes);
  }
}
