package io.leasefs.simulator.workload;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a shared directory that have one name prefix, and every state that their changes
 * have given them. One client changes them at a time, so the states have a total order.
 */
final class ModeledFiles {
  enum EntryType {
    FILE,
    DIRECTORY,
    SYMLINK
  }

  /**
   * A file, directory or symbolic link.
   *
   * @param partial whether a prefix of the content is enough, because it is still being written
   */
  record Entry(EntryType type, int mode, ByteBuffer content, boolean partial) {
    boolean matches(FileStatus status, boolean hasLength) {
      EntryType actual =
          status.isDirectory()
              ? EntryType.DIRECTORY
              : status.isSymlink() ? EntryType.SYMLINK : EntryType.FILE;
      return type == actual
          && mode == status.mode()
          && (type != EntryType.FILE || !hasLength || allows(status.lengthBytes()));
    }

    boolean matches(ByteBuffer bytes) {
      return allows(bytes.limit()) && content.slice(0, bytes.limit()).equals(bytes);
    }

    private boolean allows(long length) {
      return partial ? length <= content.limit() : length == content.limit();
    }

    @Override
    public String toString() {
      return "%s %o %s%d bytes".formatted(type, mode, partial ? "up to " : "", content.limit());
    }
  }

  final FileStatus directory;
  final String prefix;
  private final List<SortedMap<FilePath, Entry>> states = new ArrayList<>(List.of(new TreeMap<>()));

  /** The client that has changed them last. */
  DelegatingClient writer;

  /** The path that was changed last. */
  FilePath newest;

  /** The newest state whose change has returned. */
  int returned;

  /** The newest state that the cluster must have. */
  int durable;

  /** The oldest state that the log may be in. */
  int logged;

  /** Whether the writer is taking its turn. */
  boolean busy;

  /** Whether a change has failed or may have been lost. No further one follows. */
  boolean abandoned;

  /** Whether a change may have continued after the loss of an earlier one. */
  boolean unchecked;

  /** How a client has failed to see a change that had returned. That change must be lost. */
  @Nullable String missed;

  ModeledFiles(FileStatus directory, String prefix, DelegatingClient writer) {
    this.directory = directory;
    this.prefix = prefix;
    this.writer = writer;
    this.newest = directory.path().child(prefix);
  }

  int last() {
    return states.size() - 1;
  }

  SortedMap<FilePath, Entry> latest() {
    return states.getLast();
  }

  boolean contains(FilePath path) {
    return path.text().startsWith(directory.path().child(prefix).text());
  }

  /** Adds a state, before the change that leads to it can take effect. */
  void change(FilePath path, Consumer<Map<FilePath, Entry>> change) {
    SortedMap<FilePath, Entry> next = new TreeMap<>(latest());
    change.accept(next);
    states.add(next);
    newest = path;
  }

  /** Takes back the newest state, which the cluster cannot be in. */
  void dropLast() {
    states.removeLast();
  }

  /** Looks up a path name by name, as a mount does, and checks each answer. */
  CompletableFuture<Optional<FileStatus>> lookUp(
      DelegatingClient client, DelegationRules rules, FilePath path) {
    if (path.equals(directory.path())) {
      return CompletableFuture.completedFuture(Optional.of(directory));
    }
    return lookUp(client, rules, path.parent())
        .thenCompose(parent -> {
          if (parent.isEmpty()) {
            return CompletableFuture.completedFuture(parent);
          }
          DelegationRules.Look look = rules.look(client, this, path);
          return client
              .entry(parent.get(), path.name())
              .thenApply(found -> {
                look.found(parent.get(), found);
                return found;
              });
        });
  }

  /** The first state from this one on that passes the test, or -1. */
  int find(int from, Predicate<Map<FilePath, Entry>> test) {
    return IntStream.range(from, states.size())
        .filter(index -> test.test(states.get(index)))
        .findFirst()
        .orElse(-1);
  }

  String describe(int from) {
    return states.subList(from, states.size()).toString();
  }

  @Override
  public String toString() {
    return directory.path().child(prefix) + "* of " + writer;
  }
}
