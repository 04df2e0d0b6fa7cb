package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.SharedFiles.anyContent;
import static io.leasefs.tools.torture.SharedFiles.anyFile;
import static io.leasefs.tools.torture.SharedFiles.anyOffset;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.bench.Parallel;
import io.leasefs.tools.torture.FileInterface.Handle;
import io.leasefs.tools.torture.Operation.IfExists;
import io.leasefs.tools.torture.Workload.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/** The steps that change files through one mount or through NIO. */
final class FileSteps {
  private static final int RECORD_BYTES = 64 << 10;
  private static final int MAX_GAP_BYTES = 1 << 20;
  private static final int PUNCHED_FILE_BYTES = 2 << 20;

  /** How long written bytes wait for their close, so that faults occur in between. */
  private static final int MAX_UNSYNCED_MILLIS = 1_500;

  private static final Duration LOCK_LIMIT = Duration.ofSeconds(20);

  /** With names this long, the entries need several reads of the directory by the C library. */
  private static final int LISTED_FILES = 160;

  private static final int LISTED_NAME_CHARS = 240;
  private static final int REMOVED_FILES = 4;

  /** FUSE has O_TMPFILE since Linux 6.1. */
  private static final Pattern LINUX_WITHOUT_TMPFILE = Pattern.compile("([2-5]|6\\.0)\\.");

  private final FileInterface files;
  private final FileInterface rival;

  /** The rival appends at the same time, and competes for locks. */
  FileSteps(FileInterface files, FileInterface rival) {
    this.files = files;
    this.rival = rival;
  }

  List<Step> steps() {
    return List.of(
        step("create", this::create),
        step("overwrite", this::overwrite),
        step("fsync", this::sync),
        step("sync-write", this::writeSynchronously),
        step("append", this::appendWithRival),
        step("truncate", this::truncate),
        step("rename", this::rename),
        step("link", this::link),
        step("delete", this::delete),
        step("list", this::listWhileRemoving),
        step("read", this::read));
  }

  /** Further steps for a mount whose rival is a mount. */
  List<Step> mountSteps() {
    List<Step> steps = new ArrayList<>();
    steps.add(step("lock", this::handOverLock));
    steps.add(step("burst", directory -> new Burst(files.withoutSyncs(), directory).run(rival)));
    steps.add(step("exchange", this::exchange));
    steps.add(step("punch-hole", this::punchHole));
    if (!LINUX_WITHOUT_TMPFILE.matcher(System.getProperty("os.version", "")).lookingAt()) {
      steps.add(step("tmpfile", this::putThroughUnnamedFile));
    }
    return steps;
  }

  private Step step(String operation, Workload.Action action) {
    return new Step(files.name() + "-" + operation, action);
  }

  private void create(CheckedDirectory directory) throws InterruptedException {
    String name = directory.newName();
    String path = directory.path(name);
    Operation.Put put = new Operation.Put(name, Content.EMPTY, IfExists.FAIL);
    AtomicReference<Handle> created = new AtomicReference<>();
    directory.change(put, () -> created.set(files.open(path, CREATE_NEW, WRITE)));
    try (Handle file = Objects.requireNonNull(created.get())) {
      writeAndClose(directory, name, file, 0);
    } catch (LeaseFsException failure) {
      if (files.delaysCreation()) {
        directory.creationMayBeLost(name);
      }
      throw failure;
    }
    directory.verifyThroughViews();
    directory.change(put, () -> rival.open(path, CREATE_NEW, WRITE).close());
  }

  private void overwrite(CheckedDirectory directory) {
    String name = anyFile(directory);
    try (Handle file = files.open(directory.path(name), WRITE)) {
      writeAndClose(directory, name, file, anyOffset(directory, name));
    }
  }

  /** Only the close says whether the bytes have arrived. */
  private static void writeAndClose(
      CheckedDirectory directory, String name, Handle file, int offset) {
    Content first = anyContent(directory);
    Content second = anyContent(directory);
    Duration pause = Duration.ofMillis(directory.random().nextInt(MAX_UNSYNCED_MILLIS));
    file.seek(offset);
    directory.change(
        new Operation.Write(name, offset, first.write(first.length(), second)),
        () -> {
          file.write(first);
          Uninterruptibles.sleepUninterruptibly(pause);
          file.write(second);
          file.finish();
        });
  }

  private void sync(CheckedDirectory directory) throws InterruptedException {
    String name = anyFile(directory);
    int offset = anyOffset(directory, name);
    Content data = anyContent(directory);
    try (Handle file = files.open(directory.path(name), READ, WRITE)) {
      file.seek(offset);
      directory.change(
          new Operation.Write(name, offset, data),
          () -> {
            file.write(data);
            file.sync();
          });
      directory.verifyThroughViews();
      directory.checkRead(name, file.read());
    }
  }

  private void writeSynchronously(CheckedDirectory directory) throws InterruptedException {
    String name = anyFile(directory);
    int offset = anyOffset(directory, name);
    Content data = anyContent(directory);
    try (Handle file = files.open(directory.path(name), WRITE, SYNC)) {
      file.seek(offset);
      directory.change(new Operation.Write(name, offset, data), () -> file.write(data));
      directory.verifyThroughViews();
    }
    Content record = directory.randomContent(RECORD_BYTES);
    try (Handle file = files.open(directory.path(name), APPEND, SYNC)) {
      directory.change(new Operation.Append(name, record), () -> file.write(record));
      directory.verifyThroughViews();
    }
  }

  /** The records may be in either order, so the file is deleted to make the model certain. */
  private void appendWithRival(CheckedDirectory directory)
      throws IOException, InterruptedException {
    String name = anyFile(directory);
    try (Handle first = files.open(directory.path(name), APPEND);
        Handle second = rival.open(directory.path(name), APPEND)) {
      directory.record(
          Parallel.together(
              List.of(append(directory, name, first), append(directory, name, second))));
    }
    directory.verify();
    directory.delete(name, true);
  }

  private static Callable<Reply> append(CheckedDirectory directory, String name, Handle file) {
    Content record = directory.randomContent(RECORD_BYTES);
    return () ->
        CheckedDirectory.send(
            new Operation.Append(name, record),
            () -> {
              file.write(record);
              file.finish();
            });
  }

  private void truncate(CheckedDirectory directory) {
    String name = anyFile(directory);
    int length = directory.random().nextInt(directory.length(name) + 1);
    try (Handle file = files.open(directory.path(name), WRITE)) {
      directory.change(new Operation.Truncate(name, length), () -> file.truncate(length));
      // A zero past the end makes the file longer in two steps, like a prefix of these bytes.
      Content zeros = Content.EMPTY.truncate(1 + directory.random().nextInt(MAX_GAP_BYTES));
      file.seek(length + zeros.length() - 1);
      directory.change(
          new Operation.Write(name, length, zeros),
          () -> {
            file.write(zeros.truncate(1));
            file.finish();
          });
    }
  }

  private void rename(CheckedDirectory directory) throws InterruptedException {
    String from = anyFile(directory);
    String to = directory.random().nextBoolean() ? directory.newName() : directory.newFile(1 << 10);
    directory.verifyThroughViews();
    directory.change(
        new Operation.Rename(from, to, IfExists.DELETE),
        () -> files.rename(directory.path(from), directory.path(to)));
  }

  /** Leaves the file with one name, as the other steps expect. */
  private void link(CheckedDirectory directory) {
    String first = anyFile(directory);
    String second = directory.newName();
    checkLinkCount(directory, first, 1);
    directory.change(
        new Operation.Link(second, first),
        () -> files.link(directory.path(second), directory.path(first)));
    checkLinkCount(directory, first, 2);
    int length = directory.random().nextInt(directory.length(first) + 1);
    try (Handle file = files.open(directory.path(second), WRITE)) {
      directory.change(
          new Operation.Both(
              new Operation.Truncate(first, length), new Operation.Truncate(second, length)),
          () -> file.truncate(length));
    }
    directory.checkRead(first, rival.read(directory.path(first)));
    directory.change(new Operation.Delete(first, true), () -> files.delete(directory.path(first)));
    checkLinkCount(directory, second, 1);
  }

  private void checkLinkCount(CheckedDirectory directory, String name, int expected) {
    int count = rival.linkCount(directory.path(name));
    Violation.unless(count == expected, name + " has " + count + " links, expected " + expected);
  }

  private void exchange(CheckedDirectory directory) {
    String name = anyFile(directory);
    String other = directory.newFile(1 << 10);
    directory.change(
        new Operation.Exchange(name, other),
        () -> files.exchange(directory.path(name), directory.path(other)));
  }

  /** The range begins with a chunk, so that a failure leaves a prefix of it zeroed. */
  private void punchHole(CheckedDirectory directory) {
    String name = directory.newFile(PUNCHED_FILE_BYTES);
    int length = 1 + directory.random().nextInt(directory.length(name) + 1);
    directory.change(
        new Operation.Write(
            name, 0, Content.EMPTY.truncate(Math.min(length, directory.length(name)))),
        () -> files.punchHole(directory.path(name), length));
  }

  private void putThroughUnnamedFile(CheckedDirectory directory) {
    String name = directory.newName();
    Content content = anyContent(directory);
    directory.change(
        new Operation.Put(name, content, IfExists.FAIL),
        () -> files.putThroughUnnamedFile(directory.path(name), content));
  }

  private void delete(CheckedDirectory directory) {
    String name = anyFile(directory);
    Operation.Delete delete = new Operation.Delete(name, true);
    directory.change(delete, () -> files.delete(directory.path(name)));
    directory.change(delete, () -> rival.delete(directory.path(name)));
  }

  /** Fills the interface's caches, and reads again after the client has changed the file. */
  private void read(CheckedDirectory directory) throws IOException, InterruptedException {
    String name = anyFile(directory);
    directory.verifyThrough(files);
    SharedFiles.overwriteWithClient(directory, name);
    try (Handle file = files.open(directory.path(name), READ)) {
      directory.checkRead(name, file.read());
    }
    directory.verifyThrough(files);
  }

  /** Uses a directory beside the model's, because comparing that many files would be slow. */
  private void listWhileRemoving(CheckedDirectory directory) throws InterruptedException {
    LeaseFs client = directory.client();
    String path = directory.root() + "-listed";
    try {
      Set<String> expected = createEmptyFiles(client, path, directory.options());
      List<String> listed = new ArrayList<>();
      try (Handle listing = files.openDirectory(path)) {
        listed.addAll(listing.readDirectory(REMOVED_FILES));
        listed.forEach(name -> client.delete(path + "/" + name, false, true));
        listed.addAll(listing.readDirectory(Integer.MAX_VALUE));
      }
      int missing = Sets.difference(expected, Set.copyOf(listed)).size();
      Violation.unless(
          missing == 0 && listed.size() == expected.size(),
          "%s has %d entries, but a listing had %d and missed %d"
              .formatted(path, expected.size(), listed.size(), missing));
    } finally {
      CheckedDirectory.deleteTree(client, path);
    }
  }

  private static Set<String> createEmptyFiles(LeaseFs client, String path, CreateOptions options) {
    var _ = client.mkdirs(path);
    Set<String> names = new HashSet<>();
    List<CompletableFuture<?>> puts = new ArrayList<>();
    try (BulkWriter writer = client.bulkWriter()) {
      for (int i = 0; i < LISTED_FILES; i++) {
        String name = i + "n".repeat(LISTED_NAME_CHARS);
        names.add(name);
        puts.add(writer.put(path + "/" + name, Content.EMPTY.buffer(), options));
      }
      puts.forEach(LeaseFs::join);
    }
    return names;
  }

  /** The next holder must see an unsynced write through a descriptor that has cached the file. */
  private void handOverLock(CheckedDirectory directory) throws InterruptedException {
    String name = anyFile(directory);
    int offset = anyOffset(directory, name);
    Content data = anyContent(directory);
    Operation.Write write = new Operation.Write(name, offset, data);
    try (Handle holder = files.open(directory.path(name), READ, WRITE);
        Handle next = rival.open(directory.path(name), READ, WRITE)) {
      directory.checkRead(name, next.read());
      holder.seek(offset);
      lock(holder);
      Thread.sleep(directory.random().nextInt(MAX_UNSYNCED_MILLIS));
      if (next.tryLock()) {
        // The holder may have lost its lock in a fault, but then its writes fail.
        directory.change(
            write,
            () -> {
              holder.write(data);
              holder.sync();
            });
        throw new Violation("two mounts hold an exclusive lock on " + name);
      }
      AtomicReference<Content> seen = new AtomicReference<>();
      directory.change(
          write,
          () -> {
            holder.write(data);
            holder.unlock();
            lock(next);
            seen.set(next.read());
            holder.finish();
          });
      directory.checkRead(name, Objects.requireNonNull(seen.get()));
    }
  }

  private static void lock(Handle file) {
    try {
      if (Waiting.until(LOCK_LIMIT, file::tryLock)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new LeaseFsException(ErrorCode.BUSY, "the file is still locked");
  }
}
