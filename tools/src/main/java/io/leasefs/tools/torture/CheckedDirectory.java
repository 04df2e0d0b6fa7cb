package io.leasefs.tools.torture;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.tools.torture.Operation.IfExists;
import io.leasefs.tools.torture.Reply.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * A directory that one workload changes and compares with a {@link Model}. A change that fails
 * because of a fault throws its error, and only {@link #resolve} may follow. Not thread-safe.
 */
final class CheckedDirectory {
  static final int MIB = 1 << 20;

  private static final int RESOLVE_ATTEMPTS = 3;
  private static final Duration CLOSE_LIMIT = Duration.ofMinutes(3);

  /** A call of the client library. */
  interface Request {
    void send() throws IOException;
  }

  private final LeaseFs client;
  private final List<FileView> views;
  private final String root;
  private final ChunkSizes chunkSizes;
  private final RandomGenerator random;
  private final Model model = new Model();
  private final Set<String> knownNames = new TreeSet<>();
  private int lastNumber;

  CheckedDirectory(
      LeaseFs client,
      List<FileView> views,
      String root,
      ChunkSizes chunkSizes,
      RandomGenerator random) {
    this.client = client;
    this.views = views;
    this.root = root;
    this.chunkSizes = chunkSizes;
    this.random = random;
  }

  /** A client of the directory's owner. */
  LeaseFs client() {
    return client;
  }

  RandomGenerator random() {
    return random;
  }

  ChunkSizes chunkSizes() {
    return chunkSizes;
  }

  /** The usual options for a new file. */
  CreateOptions options() {
    return chunkSizes.options(MIB);
  }

  String root() {
    return root;
  }

  String path(String name) {
    return root + "/" + name;
  }

  /** An unused name. */
  String newName() {
    return "f" + ++lastNumber;
  }

  /** An unused name in the subdirectory. */
  String newSubdirectoryName() {
    return Tree.SUBDIRECTORY + "/" + newName();
  }

  /** Between 1 and {@code maxBytes} random bytes. */
  Content randomContent(int maxBytes) {
    return Content.random(random, 1 + random.nextInt(maxBytes));
  }

  Tree expected() {
    return model.tree();
  }

  Content content(String name) {
    return Objects.requireNonNull(expected().files().get(name), name);
  }

  int length(String name) {
    return content(name).length();
  }

  /** Puts a new file of up to {@code maxBytes} and returns its name. */
  String newFile(int maxBytes) {
    String name = newName();
    put(new Operation.Put(name, randomContent(maxBytes), IfExists.FAIL));
    return name;
  }

  void put(Operation.Put put) {
    record(List.of(sendPut(client, put)));
  }

  /** Sends a put without recording it. Any thread may call this. */
  Reply sendPut(LeaseFs sender, Operation.Put put) {
    return send(put, () -> upload(sender, put, PublishOptions.NONE));
  }

  /** The request of a put. */
  void upload(LeaseFs sender, Operation.Put put, PublishOptions options) {
    upload(sender, put, options(), options);
  }

  void upload(LeaseFs sender, Operation.Put put, CreateOptions settings, PublishOptions options) {
    try (AtomicPut upload =
        sender.put(path(put.name()), settings, put.ifExists() != IfExists.FAIL)) {
      try {
        upload.writer().write(put.content().buffer());
      } catch (LeaseFsException e) {
        throw upload.notPut(e);
      }
      var _ = upload.commit(Optional.empty(), options);
    }
  }

  /** Writes up to {@code maxBytes} at a random offset. */
  void overwrite(String name, int maxBytes) throws IOException {
    int offset = random.nextInt(length(name) + 1);
    Content data = randomContent(maxBytes);
    try (LeaseFsChannel channel = client.newByteChannel(path(name))) {
      change(new Operation.Write(name, offset, data), () -> channel.write(data.buffer(), offset));
    }
  }

  /**
   * Truncates to a random length. The call succeeds even if its close gets no answer, so the file
   * may stay open until that session expires.
   */
  void truncate(String name) throws InterruptedException {
    int length = random.nextInt(length(name) + 1);
    change(new Operation.Truncate(name, length), () -> client.truncate(path(name), length));
    Violation.unless(
        Waiting.until(CLOSE_LIMIT, () -> client.stat(path(name)).openWriters() == 0),
        name + " is still open " + CLOSE_LIMIT.toSeconds() + " s after a truncate");
  }

  /** Takes a snapshot of the directory and returns its name. */
  String snapshot() {
    String name = newName();
    change(new Operation.CreateSnapshot(name), () -> client.snapshots().create(root, name));
    return name;
  }

  /** Appends and flushes. */
  void append(String name, FileWriter writer, Content data) {
    change(
        new Operation.Write(name, length(name), data),
        () -> {
          writer.write(data.buffer());
          writer.flush();
        });
  }

  /** Opens the file, appends and closes it. */
  void append(String name, Content data) {
    try (FileWriter writer = client.append(path(name))) {
      append(name, writer, data);
    }
  }

  /** Renames without replacing. */
  void rename(String from, String to) {
    record(List.of(sendRename(client, from, to)));
  }

  /** Sends such a rename without recording it. Any thread may call this. */
  Reply sendRename(LeaseFs sender, String from, String to) {
    return send(
        new Operation.Rename(from, to, IfExists.FAIL),
        () -> sender.rename(path(from), path(to), false));
  }

  void clone(String source, String target) {
    change(new Operation.Clone(source, target), () -> client.clone(path(source), path(target)));
  }

  Reply sendConcat(String target, List<String> sources) {
    return send(
        new Operation.Concat(target, sources),
        () -> client.concat(path(target), sources.stream().map(this::path).toList()));
  }

  void concat(String target, List<String> sources) {
    record(List.of(sendConcat(target, sources)));
  }

  void delete(String name, boolean skipTrash) {
    change(
        new Operation.Delete(name, skipTrash), () -> client.delete(path(name), false, skipTrash));
  }

  /** Sends a request that must fail with this code and change nothing. */
  void expectRefusal(String what, ErrorCode code, Request request) {
    change(new Operation.Refused(what, code), request);
  }

  /** Sends a request and checks its reply, which may be an error that the model predicts. */
  void change(Operation change, Request request) {
    record(List.of(send(change, request)));
  }

  /** Sends a request without recording it. */
  static Reply send(Operation change, Request request) {
    try {
      request.send();
      return new Reply(change, Optional.empty());
    } catch (LeaseFsException e) {
      return new Reply(change, Optional.of(e));
    } catch (IOException e) {
      return new Reply(change, Optional.of(causeOf(e)));
    }
  }

  /** The error behind a failure of a stream or channel. */
  static LeaseFsException causeOf(IOException failure) {
    if (failure.getCause() instanceof LeaseFsException cause) {
      return cause;
    }
    throw new UncheckedIOException(failure);
  }

  /** Checks the replies to changes that ran at the same time. */
  void record(List<Reply> concurrent) {
    model.record(concurrent);
    throwTemporaryError(concurrent);
  }

  /** Checks the replies to changes whose order does not matter. */
  void recordIndependent(List<Reply> replies) {
    replies.forEach(reply -> model.record(List.of(reply)));
    throwTemporaryError(replies);
  }

  private static void throwTemporaryError(List<Reply> replies) {
    for (Outcome outcome : List.of(Outcome.UNKNOWN, Outcome.REJECTED)) {
      for (Reply reply : replies) {
        if (reply.outcome() == outcome) {
          throw reply.error().orElseThrow();
        }
      }
    }
  }

  Observer observer(LeaseFs reader) {
    return new Observer(reader, root);
  }

  /** Checks names, bytes, attributes, lengths, totals, snapshots and the trash. */
  void verify() throws InterruptedException {
    verifyThroughViews();
    verifyWith(client);
  }

  /** Checks the files through every other interface that is not down or frozen. */
  void verifyThroughViews() throws InterruptedException {
    List<FileView> shuffled = new ArrayList<>(views);
    Collections.shuffle(shuffled, random);
    for (FileView view : shuffled) {
      if (view.isServing()) {
        verifyThrough(view);
      }
    }
  }

  /** Checks names, bytes and lengths. A read may fail in a fault, but must never be wrong. */
  void verifyThrough(FileView view) throws InterruptedException {
    knownNames.addAll(model.possibleNames());
    try {
      Observation observed = Observer.observeThrough(view, root, knownNames);
      model.checkFiles(observed.contents());
      observed.checkLengths();
    } catch (Violation violation) {
      throw new Violation("through " + view.name() + ", " + violation.getMessage());
    }
  }

  /** Checks what a read of one whole file has returned. */
  void checkRead(String name, Content actual) {
    model.checkFiles(expected().with(name, actual).files());
  }

  void verifyWith(LeaseFs reader) throws InterruptedException {
    checkFiles(reader).checkTotals();
  }

  /** Allows for the loss of a new file that was not closed. Only {@link #resolve} may follow. */
  void creationMayBeLost(String name) {
    model.creationMayBeLost(name);
  }

  /** Allows for the workload that empties the shared trash at any time. */
  void trashMayBeEmptied() {
    model.trashMayBeEmptied();
  }

  /** Checks a directory that has not been changed for some time. */
  void verifyAgain() throws InterruptedException {
    model.trashMayBeEmptied();
    verify();
  }

  /**
   * Checks that the directory is in one of the states that a failed change allows. That change may
   * take effect during an observation, so a bad one is repeated. Totals are left out, because they
   * include a failed put until its session ends.
   */
  void resolve() throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        var _ = checkFiles(client);
        return;
      } catch (Violation violation) {
        if (attempt == RESOLVE_ATTEMPTS) {
          throw violation;
        }
      }
    }
  }

  private Observation checkFiles(LeaseFs reader) throws InterruptedException {
    Observation observed =
        Waiting.retry(() ->
            views.isEmpty()
                ? observer(reader).observe(knownNames)
                : observer(reader).observeWithoutTrash(knownNames));
    observed.checkLengths();
    model.check(observed);
    knownNames.clear();
    knownNames.addAll(observed.contents().keySet());
    return observed;
  }

  /** Creates the directory and its subdirectory. */
  void create() throws InterruptedException {
    var _ = Waiting.retry(() -> client.mkdirs(path(Tree.SUBDIRECTORY)));
  }

  /** Deletes the directory permanently. */
  void remove() throws InterruptedException {
    // A request with an unknown outcome may add a snapshot between the two steps.
    do {
      deleteSnapshots(client, root);
    } while (!Waiting.retryRun(this::deleteIfExists, ErrorCode.NOT_EMPTY));
  }

  /** Permanently deletes a directory without snapshots, if it exists. */
  static void deleteTree(LeaseFs client, String directory) throws InterruptedException {
    Waiting.retryRun(() -> client.delete(directory, true, true), ErrorCode.NOT_FOUND);
  }

  static void deleteSnapshots(LeaseFs client, String directory) throws InterruptedException {
    for (SnapshotStatus snapshot : Waiting.retry(() -> client.snapshots().list(directory))) {
      deleteSnapshot(client, directory, snapshot.name());
    }
  }

  /** Deletes a snapshot if it exists. A lock counts as a temporary error, so it has to end. */
  static void deleteSnapshot(LeaseFs client, String directory, String name)
      throws InterruptedException {
    Waiting.retryRun(
        () -> {
          try {
            client.snapshots().delete(directory, name);
          } catch (LeaseFsException e) {
            throw e.reason() == ErrorReason.SNAPSHOT_LOCKED
                ? new LeaseFsException(ErrorCode.BUSY, String.valueOf(e.getMessage()), null, e)
                : e;
          }
        },
        ErrorCode.NOT_FOUND);
  }

  /** An earlier attempt with an unknown outcome may have deleted it. */
  private void deleteIfExists() {
    Tolerated.run(() -> client.delete(root, true, true), ErrorCode.NOT_FOUND);
  }

  @Override
  public String toString() {
    return root;
  }
}
