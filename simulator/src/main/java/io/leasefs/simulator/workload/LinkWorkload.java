package io.leasefs.simulator.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.world.SimulatedWorld;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One mount that links, exchanges, renames, appends to and removes files in two directories of its
 * own. What it sees, and then what another client sees, must equal a model. It also changes cached
 * paths through other names, where {@link CacheRules} sees them.
 */
public final class LinkWorkload extends MountWorkload {
  static final String NAME = "LINKS";
  private static final int STEPS = 4;
  static final FilePath ROOT = new FilePath("/links");

  private record Name(FileStatus directory, String name) {}

  private final DelegatingClient observer;
  private final List<Name> names = new ArrayList<>();
  private final Map<Name, FileId> files = new HashMap<>();
  private final Map<FileId, String> contents = new HashMap<>();

  public LinkWorkload(
      SimulatedWorld world, ClientStack client, DelegationRules rules, Random random) {
    super(
        NAME,
        world,
        client,
        rules,
        random,
        STEPS,
        Set.of(ErrorCode.FENCED, ErrorCode.FILE_IN_USE),
        Exemption.LINKS_UNCERTAIN);
    this.observer = new DelegatingClient(client, DelegationWorkload.Mode.PLAIN, _ -> {});
  }

  @Override
  protected CompletableFuture<?> prepare() {
    names.clear();
    files.clear();
    FilePath top = ROOT.child(newName());
    return addDirectory(top.child("a"))
        .thenCompose(_ -> addDirectory(top.child("b")))
        .thenRun(() -> uncertain = false);
  }

  private CompletableFuture<?> addDirectory(FilePath path) {
    return client
        .mkdirs(path)
        .thenAccept(made -> List.of("x", "y").forEach(name -> names.add(new Name(made, name))));
  }

  @Override
  protected CompletableFuture<?> step() {
    return changeAndObserve(prepareIfUncertain()).thenCompose(_ -> changeCachedPath());
  }

  @Override
  protected CompletableFuture<?> syncAndObserve() {
    return mount
        .sync(names.getFirst().directory())
        .thenCompose(_ -> Futures.forAll(names, this::observe));
  }

  @Override
  protected CompletableFuture<?> end() {
    return random.nextInt(4) == 0 ? mount.close().thenCompose(_ -> trashLink()) : mount.close();
  }

  /** A name that stays in the trash until it expires is no link either. */
  private CompletableFuture<?> trashLink() {
    Name name = names.stream().filter(files::containsKey).findFirst().orElse(null);
    if (name == null || !modelHolds()) {
      return Futures.done();
    }
    FilePath link = ROOT.child(newName());
    return observer
        .namespace
        .apply(link, new PathChange.CreateLink(name.directory().path().child(name.name())))
        .thenCompose(
            _ -> observer.namespace.apply(link, new PathChange.Delete(false, false, false)))
        .thenCompose(_ -> lookUp(observer, name));
  }

  @Override
  protected CompletableFuture<?> change() {
    Name name =
        pick(names.stream().filter(one -> files.isEmpty() || files.containsKey(one)).toList());
    Name other = pick(names);
    return lookUp(mount, name).thenCompose(found -> change(name, found, other));
  }

  private CompletableFuture<?> change(Name name, Optional<FileStatus> seen, Name other) {
    if (seen.isEmpty()) {
      return create(name);
    }
    FileStatus file = seen.get();
    FileId otherFile = files.get(other);
    if (otherFile == null) {
      return random.nextInt(3) == 0
          ? create(other)
          : mount
              .namespace
              .link(file.id(), file.path(), other.directory(), other.name())
              .thenRun(() -> files.put(other, file.id()));
    }
    return switch (random.nextInt(otherFile.equals(file.id()) ? 2 : 4)) {
      case 0 ->
          mount
              .namespace
              .remove(name.directory(), name.name(), 0)
              .thenRun(() -> files.remove(name));
      case 1 -> mount.openForWrite(file).thenCompose(this::append);
      case 2 ->
          mount
              .rename(name.directory(), name.name(), other.directory(), other.name())
              .thenRun(() -> {
                files.remove(name);
                files.put(other, file.id());
              });
      default ->
          lookUp(mount, other)
              .thenApply(found -> found.orElse(file))
              .thenCompose(
                  to -> mount.namespace.exchange(file.id(), file.path(), to.id(), to.path()))
              .thenRun(() -> {
                files.put(name, otherFile);
                files.put(other, file.id());
              });
    };
  }

  private CompletableFuture<?> create(Name name) {
    return mount
        .createFile(name.directory(), name.name())
        .thenCompose(file -> {
          files.put(name, file.file().id());
          return append(file);
        });
  }

  private CompletableFuture<?> append(Descriptor file) {
    String text = newName();
    int offset = contents.merge(file.file().id(), text, String::concat).length() - text.length();
    return ClientStack.andFinally(
        file.write(offset, UTF_8.encode(text)).thenCompose(_ -> file.close()), _ -> file.release());
  }

  private CompletableFuture<?> observe(Name name) {
    return lookUp(observer, name)
        .thenCompose(found ->
            found.isEmpty() || isFinishing()
                ? Futures.done()
                : observer
                    .read(found.get())
                    .thenAccept(read ->
                        check(
                            observer,
                            contents.getOrDefault(found.get().id(), ""),
                            UTF_8.decode(read).toString())));
  }

  private CompletableFuture<Optional<FileStatus>> lookUp(DelegatingClient reader, Name name) {
    FilePath path = name.directory().path().child(name.name());
    return reader
        .entry(name.directory(), name.name())
        .thenApply(found -> {
          check(
              reader,
              Optional.ofNullable(files.get(name))
                  .map(id -> describe(path, id, Collections.frequency(files.values(), id))),
              found.map(file -> describe(file.path(), file.id(), file.details().links())));
          return found;
        });
  }

  private static String describe(FilePath path, FileId file, int links) {
    return path + " as file " + file + " with " + links + " names";
  }

  private <T> void check(DelegatingClient reader, T expected, T actual) {
    if (!expected.equals(actual) && !isExempt()) {
      client.violated(NAME, reader + " sees " + actual + " instead of " + expected);
    }
  }

  /** Other clients change these paths too, so any of the requests may be refused. */
  private CompletableFuture<?> changeCachedPath() {
    if (isFinishing()) {
      return Futures.done();
    }
    FilePath cached = pick(CacheWorkload.CHANGED);
    FilePath other = ROOT.child(newName());
    var times =
        new ExactTimes(Optional.of(Instant.ofEpochSecond(random.nextInt())), Optional.empty());
    CompletableFuture<?> done =
        random.nextInt(3) == 0
            ? observer.namespace.apply(cached, new PathChange.Exchange(pick(CacheWorkload.CHANGED)))
            : observer
                .namespace
                .apply(other, new PathChange.CreateLink(cached))
                .thenCompose(_ -> pause(client.swarm.ttlNanos() / 4))
                .thenCompose(_ -> observer.namespace.apply(other, new PathChange.SetTimes(times)))
                .thenCompose(_ ->
                    observer.namespace.apply(other, new PathChange.Delete(false, true, false)));
    return Futures.ignoreErrors(
        done,
        ErrorCode.NOT_FOUND,
        ErrorCode.ALREADY_EXISTS,
        ErrorCode.NOT_A_DIRECTORY,
        ErrorCode.IS_A_DIRECTORY,
        ErrorCode.INVALID_ARGUMENT);
  }
}
