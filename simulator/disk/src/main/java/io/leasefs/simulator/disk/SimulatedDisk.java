package io.leasefs.simulator.disk;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An in-memory {@link Disk} with the weakest behaviour that its contract allows, driven by a seed.
 *
 * <p>{@link #killProcess} keeps everything written. {@link #cutPower} keeps what was fsynced and a
 * random part of the rest: per sector or page for data, and per operation for directory entries.
 * Both invalidate every open file. The other faults are {@link #setTotalBytes} (ENOSPC after a
 * partial write), {@link #failForces}, {@link #flipBit}, {@link #breakSector}, {@link #loseWrites},
 * {@link #dieAfter} (a crash at any operation), {@link #setHook} (stalls and custom errors), {@link
 * #image} and {@link #restore} (a rollback), and {@link #wipe}.
 */
public final class SimulatedDisk implements Disk {
  /** The kind of operation that a {@link Hook} is called for. */
  public enum Operation {
    OPEN,
    READ,
    WRITE,
    TRUNCATE,
    FORCE,
    RENAME,
    DELETE,
    CREATE_FOLDER,
    LIST,
    FORCE_FOLDER,
    FORCE_ALL
  }

  /** What an injected fault has done to stored data. */
  public enum Damage {
    /** A bit was flipped, a sector broke, or a write was lost. */
    CORRUPTION,
    FAILED_FORCE,
    /** The disk lost power, was rolled back, or fails all reads. */
    WHOLE_DISK
  }

  /** Called around each operation, outside the disk's lock; may throw, wait or let time pass. */
  @FunctionalInterface
  public interface Hook {
    /** Called before an operation on the named file or directory. */
    void before(Operation operation, String name) throws IOException;

    /** Called instead of {@link #before} for a probe, which takes no time. Must not block. */
    default void probed(String name) throws IOException {}

    /** Called after an operation has succeeded. */
    default void after(Operation operation, String name) {}

    /** Called with the size of each successful read or write. */
    default void transferred(int bytes) {}

    /** Adds to {@link Disk#completedRequests}, for progress that depends only on time. */
    default long completedRequests() {
      return 0;
    }

    /**
     * Called when an injected fsync failure occurs. Runs under the disk's lock and must not block.
     */
    default void forceFails(String name) {}

    /**
     * Called when a fault takes effect. Runs under the disk's lock and must not block.
     *
     * @param name the file or directory, or empty if the fault is not limited to one
     */
    default void damaged(Damage damage, String name) {}
  }

  /** A snapshot of the whole disk. */
  public static final class Image {
    private final Map<String, SimulatedContent> files = new TreeMap<>();
    private final TreeSet<String> directories = new TreeSet<>();

    private Image() {}
  }

  private static final long UNKNOWN = -1;

  private record Naming(String directory, String from, String to, SimulatedContent content) {}

  private final Random random;
  private final AtomicLong completedRequests = new AtomicLong();
  private long totalBytes;

  // All guarded by this.
  private final TreeMap<String, SimulatedContent> files = new TreeMap<>();
  private final TreeSet<String> directories = new TreeSet<>();

  /** The durable directory entries, before the unsynced {@link #namings}. */
  private final TreeMap<String, SimulatedContent> durableNames = new TreeMap<>();

  private final List<Naming> namings = new ArrayList<>();
  private final Map<String, Integer> failingForces = new LinkedHashMap<>();
  private int writesToLose;
  private String writesToLosePart = "";

  /** The total size of all files, or {@link #UNKNOWN} if it must be recounted. */
  private long usedBytes = UNKNOWN;

  private long generation;
  private long operations;
  private long dieAt = Long.MAX_VALUE;
  private boolean dead;
  private volatile Hook hook = (operation, name) -> {};
  private boolean readsFail;
  private boolean reflinks;
  private long lastBlock;

  /** The seed decides what a power cut keeps and where a write is torn. */
  public SimulatedDisk(long seed, long totalBytes) {
    // Consecutive small seeds give similar first values in java.util.Random, so spread them.
    this.random = new Random(seed * 0x9E3779B97F4A7C15L);
    this.totalBytes = totalBytes;
  }

  /** Lets {@link #reflink} succeed, as on XFS. */
  public synchronized void enableReflinks() {
    reflinks = true;
  }

  /** The names of the files that have the same block as this one at a position, with its own. */
  public synchronized List<String> sharers(String name, long position) {
    SimulatedContent content = existing(name);
    return files.entrySet().stream()
        .filter(file -> content.sharesWith(file.getValue(), position))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Gives a file its own block at a position, so that a fault there hits no other file. */
  public synchronized void unshare(String name, long position) {
    existing(name).unshare(position, position + 1);
    usedBytes = UNKNOWN;
  }

  // ---- faults -------------------------------------------------------------------------------

  /** Simulates a process crash: closes its files and keeps everything that it wrote. */
  public synchronized void killProcess() {
    reopen();
  }

  /** Simulates a power failure and restart, as described for the class. */
  public synchronized void cutPower() {
    cutPower(new double[] {0, 0.5, 0.9, 1}[random.nextInt(4)]);
  }

  /** A power failure in which each unsynced change survives with this probability. */
  public synchronized void cutPower(double keepChance) {
    int grain = random.nextBoolean() ? SimulatedContent.SECTOR : 4096;
    TreeMap<String, SimulatedContent> names = new TreeMap<>(durableNames);
    for (Naming naming : namings) {
      if (random.nextDouble() < keepChance) {
        apply(names, naming);
      }
    }
    files.clear();
    files.putAll(names);
    for (SimulatedContent content : files.values()) {
      content.cutPower(random, grain, keepChance);
    }
    settleNames();
    reopen();
    hook.damaged(Damage.WHOLE_DISK, "");
  }

  private void reopen() {
    usedBytes = UNKNOWN;
    generation++;
    dead = false;
    dieAt = Long.MAX_VALUE;
    operations = 0;
  }

  /**
   * Schedules a crash. The next {@code count} operations succeed, and then all fail until {@link
   * #killProcess} or {@link #cutPower}. The write at which the process dies may be partial.
   */
  public synchronized void dieAfter(long count) {
    dieAt = operations + count;
  }

  /** Returns whether the crash scheduled by {@link #dieAfter} has occurred. */
  public synchronized boolean isDead() {
    return dead;
  }

  /** Sets the disk's capacity. Writes that exceed it fail. */
  public synchronized void setTotalBytes(long bytes) {
    totalBytes = bytes;
  }

  /** Fails the next {@code count} fsyncs of files whose name contains {@code namePart}. */
  public synchronized void failForces(String namePart, int count) {
    failingForces.put(namePart, count);
  }

  /** Silently drops the next {@code count} writes to files whose name contains {@code namePart}. */
  public synchronized void loseWrites(String namePart, int count) {
    writesToLosePart = namePart;
    writesToLose = count;
  }

  /** Flips one bit of a file and its {@link #sharers}, both on the platter and in the cache. */
  public synchronized void flipBit(String name, long position, int bit) {
    SimulatedContent content = existing(name);
    if (position < 0 || position >= content.length()) {
      throw new IllegalArgumentException("not in " + name + ": " + position);
    }
    for (String sharer : sharers(name, position)) {
      existing(sharer).flipBit(position, bit);
      hook.damaged(Damage.CORRUPTION, sharer);
    }
  }

  /** Makes reads of the sector at this position fail with EIO, until it is written again. */
  public synchronized void breakSector(String name, long position) {
    for (String sharer : sharers(name, position)) {
      existing(sharer).breakSector(position);
      hook.damaged(Damage.CORRUPTION, sharer);
    }
  }

  /** Makes every read fail with EIO, or ends that fault. */
  public synchronized void setReadsFail(boolean fail) {
    readsFail = fail;
    if (fail) {
      hook.damaged(Damage.WHOLE_DISK, "");
    }
  }

  /** Sets the hook that is called around each operation. */
  public void setHook(Hook newHook) {
    hook = newHook;
  }

  /** Returns a snapshot in which everything counts as durable. */
  public synchronized Image image() {
    Image image = new Image();
    files.forEach((name, content) -> image.files.put(name, content.copy()));
    image.files.values().forEach(SimulatedContent::settle);
    image.directories.addAll(directories);
    return image;
  }

  /** Returns an independent copy of this disk, with its unsynced state but no scheduled faults. */
  public synchronized SimulatedDisk fork(long seed) {
    SimulatedDisk other = new SimulatedDisk(seed, Long.MAX_VALUE / 4);
    IdentityHashMap<SimulatedContent, SimulatedContent> copies = new IdentityHashMap<>();
    files.forEach((name, content) ->
        other.files.put(name, copies.computeIfAbsent(content, SimulatedContent::copy)));
    durableNames.forEach((name, content) ->
        other.durableNames.put(name, copies.computeIfAbsent(content, SimulatedContent::copy)));
    for (Naming naming : namings) {
      other.namings.add(
          new Naming(
              naming.directory(),
              naming.from(),
              naming.to(),
              copies.computeIfAbsent(naming.content(), SimulatedContent::copy)));
    }
    other.directories.addAll(directories);
    other.reflinks = reflinks;
    other.lastBlock = lastBlock;
    return other;
  }

  /** Restores an old image, like a virtual disk's rollback. Invalidates open files. */
  public synchronized void restore(Image image) {
    replaceWith(image);
    hook.damaged(Damage.WHOLE_DISK, "");
  }

  private void replaceWith(Image image) {
    files.clear();
    image.files.forEach((name, content) -> files.put(name, content.copy()));
    directories.clear();
    directories.addAll(image.directories);
    settleNames();
    reopen();
  }

  /** Replaces the disk with an empty one. Invalidates open files. */
  public synchronized void wipe() {
    replaceWith(new Image());
  }

  /** Returns all file names, sorted. */
  public synchronized List<String> names() {
    return List.copyOf(files.keySet());
  }

  /** Returns a file's bytes as the kernel sees them. */
  public synchronized byte[] bytes(String name) {
    SimulatedContent content = existing(name);
    byte[] bytes = new byte[(int) content.length()];
    content.read(0, ByteBuffer.wrap(bytes), bytes.length);
    return bytes;
  }

  /** Reads part of a file without hooks or faults, with zeros for missing bytes. */
  public synchronized ByteBuffer peek(String name, long position, int count) {
    ByteBuffer bytes = ByteBuffer.allocate(count);
    SimulatedContent content = files.get(name);
    if (content != null) {
      content.read(position, bytes, count);
    }
    return bytes.clear();
  }

  /** Returns a file's length as the kernel sees it, or 0 if it does not exist. */
  public synchronized long length(String name) {
    SimulatedContent content = files.get(name);
    return content == null ? 0 : content.length();
  }

  /** Returns a file's length at its last fsync, or 0 if it does not exist. */
  public synchronized long forcedLength(String name) {
    SimulatedContent content = files.get(name);
    return content == null ? 0 : content.forcedLength();
  }

  // ---- Disk ---------------------------------------------------------------------------------

  @Override
  public DiskFile open(String name, boolean create) throws IOException {
    hook.before(Operation.OPEN, name);
    DiskFile file = opened(name, create);
    hook.after(Operation.OPEN, name);
    return file;
  }

  private synchronized DiskFile opened(String name, boolean create) throws IOException {
    SimulatedContent content = files.get(name);
    if (content == null) {
      if (!create) {
        throw new IOException("open " + name + ": no such file");
      }
      change("open", name);
      requireDirectory(name);
      content = new SimulatedContent();
      files.put(name, content);
      namings.add(new Naming(directory(name), "", name, content));
    } else {
      check("open", name);
    }
    return new File(name, content, generation);
  }

  @Override
  public synchronized boolean exists(String name) {
    return files.containsKey(name) || directories.contains(name);
  }

  @Override
  public void delete(String name) throws IOException {
    hook.before(Operation.DELETE, name);
    synchronized (this) {
      change("delete", name);
      SimulatedContent content = files.remove(name);
      usedBytes = UNKNOWN;
      if (content != null) {
        namings.add(new Naming(directory(name), name, "", content));
      }
    }
    hook.after(Operation.DELETE, name);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    hook.before(Operation.RENAME, from);
    synchronized (this) {
      change("rename", from);
      requireDirectory(to);
      SimulatedContent content = content(from);
      files.remove(from);
      files.put(to, content);
      usedBytes = UNKNOWN;
      namings.add(new Naming(directory(to), from, to, content));
    }
    hook.after(Operation.RENAME, to);
  }

  @Override
  public boolean reflink(String from, String to) throws IOException {
    synchronized (this) {
      if (!reflinks) {
        return false;
      }
    }
    hook.before(Operation.WRITE, to);
    synchronized (this) {
      change("reflink", to);
      SimulatedContent source = files.get(from);
      if (source == null || freeBytes() < SimulatedContent.PAGE) {
        return false;
      }
      content(to).reflink(source, () -> ++lastBlock);
      usedBytes = UNKNOWN;
    }
    hook.after(Operation.WRITE, to);
    return true;
  }

  @Override
  public synchronized boolean hasSharedBlocks(String name) {
    SimulatedContent content = files.get(name);
    for (long at = 0; content != null && at < content.length(); at += SimulatedContent.PAGE) {
      if (content.isReflinked(at) && isShared(content, at)) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void createFolder(String name) throws IOException {
    hook.before(Operation.CREATE_FOLDER, name);
    synchronized (this) {
      change("create folder", name);
      for (String directory = name; !directory.isEmpty(); directory = directory(directory)) {
        directories.add(directory);
      }
    }
    hook.after(Operation.CREATE_FOLDER, name);
  }

  @Override
  public List<String> list(String directory) throws IOException {
    hook.before(Operation.LIST, directory);
    synchronized (this) {
      check("list", directory);
      String prefix = directory.isEmpty() ? "" : directory + "/";
      TreeSet<String> names = new TreeSet<>();
      addBelow(prefix, files.navigableKeySet(), names);
      addBelow(prefix, directories, names);
      return List.copyOf(names);
    }
  }

  private static void addBelow(String prefix, NavigableSet<String> all, Set<String> names) {
    for (String name : all.tailSet(prefix, true)) {
      if (!name.startsWith(prefix)) {
        return;
      }
      if (name.indexOf('/', prefix.length()) < 0) {
        names.add(name.substring(prefix.length()));
      }
    }
  }

  @Override
  public void forceFolder(String directory) throws IOException {
    hook.before(Operation.FORCE_FOLDER, directory);
    synchronized (this) {
      change("force folder", directory);
      failIfScheduled("force folder", directory);
      for (Naming naming : namings) {
        if (naming.directory().equals(directory)) {
          apply(durableNames, naming);
        }
      }
      namings.removeIf(naming -> naming.directory().equals(directory));
    }
    hook.after(Operation.FORCE_FOLDER, directory);
  }

  @Override
  public void forceAll() throws IOException {
    forceAll("");
  }

  /** Syncs the whole disk on behalf of one data directory, for which the hook may fail it. */
  public void forceAll(String directory) throws IOException {
    hook.before(Operation.FORCE_ALL, directory);
    synchronized (this) {
      change("force all", "");
      for (Map.Entry<String, SimulatedContent> file : files.entrySet()) {
        try {
          failIfScheduled("force all", file.getKey());
        } catch (IOException e) {
          file.getValue().failForce(random);
          hook.damaged(Damage.FAILED_FORCE, ""); // the caller cannot tell which file has failed
          throw e;
        }
      }
      files.values().forEach(SimulatedContent::force);
      settleNames();
    }
    hook.after(Operation.FORCE_ALL, "");
  }

  /** Takes no time. */
  @Override
  public synchronized void probe(String name) throws IOException {
    hook.probed(name);
    if (readsFail) {
      throw new IOException("read " + name + ": Input/output error");
    }
  }

  /** Counts a request as completed. The caller models the time that requests take. */
  public void requestCompleted() {
    completedRequests.incrementAndGet();
  }

  @Override
  public long completedRequests() {
    return completedRequests.get() + hook.completedRequests();
  }

  @Override
  public synchronized long freeBytes() {
    return Math.max(0, totalBytes - usedBytes());
  }

  @Override
  public synchronized long totalBytes() {
    return totalBytes;
  }

  // ---- called under the lock ----------------------------------------------------------------

  private long usedBytes() {
    if (usedBytes == UNKNOWN) {
      usedBytes = 0;
      Set<Long> counted = new HashSet<>();
      for (SimulatedContent content : files.values()) {
        usedBytes += content.length();
        for (Long block : content.reflinkedBlocks()) {
          usedBytes -= counted.add(block) ? 0 : SimulatedContent.PAGE;
        }
      }
    }
    return usedBytes;
  }

  /**
   * Takes a new block for each shared one in a range, as long as there is space. Returns how many
   * of the bytes can then be written.
   */
  private int unshareForWrite(SimulatedContent content, long position, int count) {
    int page = SimulatedContent.PAGE;
    for (long at = position; at < position + count; at += page - at % page) {
      if (content.isReflinked(at) && isShared(content, at)) {
        if (freeBytes() < page) {
          return (int) (at - position);
        }
        content.unshare(at, at + 1);
        usedBytes += page;
      }
    }
    return count;
  }

  private boolean isShared(SimulatedContent content, long position) {
    return files.values().stream()
        .anyMatch(other -> other != content && content.sharesWith(other, position));
  }

  /**
   * Updates the used bytes. An open file may have been renamed or deleted, which needs a recount.
   */
  private void resized(String name, SimulatedContent content, long before) {
    if (usedBytes != UNKNOWN) {
      usedBytes = files.get(name) == content ? usedBytes + content.length() - before : UNKNOWN;
    }
  }

  /** Applies a directory change to whichever entries survived before it. */
  private static void apply(Map<String, SimulatedContent> names, Naming naming) {
    if (!naming.from().isEmpty() && names.get(naming.from()) == naming.content()) {
      names.remove(naming.from());
    }
    if (!naming.to().isEmpty()) {
      names.put(naming.to(), naming.content());
    }
  }

  private void settleNames() {
    namings.clear();
    durableNames.clear();
    durableNames.putAll(files);
  }

  private static String directory(String name) {
    int slash = name.lastIndexOf('/');
    return slash < 0 ? "" : name.substring(0, slash);
  }

  private void requireDirectory(String name) throws IOException {
    String directory = directory(name);
    if (!directory.isEmpty() && !directories.contains(directory)) {
      throw new IOException(name + ": no such directory");
    }
  }

  private SimulatedContent content(String name) throws IOException {
    SimulatedContent content = files.get(name);
    if (content == null) {
      throw new IOException(name + ": no such file");
    }
    return content;
  }

  /** For faults and checks, which must name a file that exists. */
  private SimulatedContent existing(String name) {
    return Objects.requireNonNull(files.get(name), name);
  }

  private void check(String operation, String name) throws IOException {
    if (dead) {
      throw new IOException(operation + " " + name + ": the process is dead");
    }
  }

  /** Counts an operation and returns whether the process is dead. */
  private boolean diesNow() {
    if (operations++ >= dieAt) {
      dead = true;
    }
    return dead;
  }

  private void change(String operation, String name) throws IOException {
    if (diesNow()) {
      throw new IOException(operation + " " + name + ": the process is dead");
    }
  }

  private void failIfScheduled(String operation, String name) throws IOException {
    for (Map.Entry<String, Integer> failing : failingForces.entrySet()) {
      if (failing.getValue() > 0 && name.contains(failing.getKey())) {
        failing.setValue(failing.getValue() - 1);
        hook.damaged(Damage.FAILED_FORCE, name);
        throw new IOException(operation + " " + name + ": Input/output error");
      }
    }
  }

  private final class File implements DiskFile {
    private final String name;
    private final SimulatedContent content;
    private final long openedIn;
    private boolean closed;

    File(String name, SimulatedContent content, long openedIn) {
      this.name = name;
      this.content = content;
      this.openedIn = openedIn;
    }

    private void checkOpen(String operation) throws IOException {
      check(operation, name);
      if (closed || openedIn != generation) {
        throw new IOException(operation + " " + name + ": closed");
      }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      hook.before(Operation.READ, name);
      int count;
      synchronized (SimulatedDisk.this) {
        checkOpen("read");
        count = Math.clamp(content.length() - position, 0, target.remaining());
        if (count == 0) {
          return target.hasRemaining() ? -1 : 0;
        }
        if (readsFail || content.hasBadSector(position, count)) {
          throw new IOException("read " + name + ": Input/output error");
        }
        content.read(position, target, count);
      }
      hook.transferred(count);
      hook.after(Operation.READ, name);
      return count;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      hook.before(Operation.WRITE, name);
      int bytes = source.remaining();
      synchronized (SimulatedDisk.this) {
        checkOpen("write");
        int end = source.limit();
        boolean dies = diesNow();
        int count = dies ? random.nextInt(source.remaining() + 1) : source.remaining();
        if (writesToLose > 0 && name.contains(writesToLosePart)) {
          writesToLose--;
          hook.damaged(Damage.CORRUPTION, name);
          source.position(end);
          return;
        }
        long before = content.length();
        int unshared = unshareForWrite(content, position, count);
        if (unshared < count) {
          content.write(position, source, unshared);
          source.position(end);
          throw new DiskFullException("write " + name + ": No space left on device");
        }
        long growth = Math.max(0, position + count - before);
        long free = totalBytes - usedBytes();
        if (growth > free) {
          int fits = (int) Math.max(0, count - (growth - Math.max(0, free)));
          content.write(position, source, fits);
          resized(name, content, before);
          source.position(end);
          throw new DiskFullException("write " + name + ": No space left on device");
        }
        content.write(position, source, count);
        resized(name, content, before);
        source.position(end);
        if (dies) {
          throw new IOException("write " + name + ": the process is dead");
        }
      }
      hook.transferred(bytes);
      hook.after(Operation.WRITE, name);
    }

    @Override
    public long size() throws IOException {
      synchronized (SimulatedDisk.this) {
        checkOpen("size");
        return content.length();
      }
    }

    @Override
    public void truncate(long length) throws IOException {
      hook.before(Operation.TRUNCATE, name);
      synchronized (SimulatedDisk.this) {
        checkOpen("truncate");
        change("truncate", name);
        long before = content.length();
        if (!content.reflinkedBlocks().isEmpty()) {
          usedBytes = UNKNOWN;
        }
        content.truncate(length);
        resized(name, content, before);
      }
      hook.after(Operation.TRUNCATE, name);
    }

    @Override
    public void force() throws IOException {
      hook.before(Operation.FORCE, name);
      synchronized (SimulatedDisk.this) {
        checkOpen("force");
        change("force", name);
        try {
          failIfScheduled("force", name);
        } catch (IOException e) {
          content.failForce(random);
          hook.forceFails(name);
          throw e;
        }
        content.force();
      }
      hook.after(Operation.FORCE, name);
    }

    @Override
    public void close() {
      synchronized (SimulatedDisk.this) {
        closed = true;
      }
    }

    @Override
    public String toString() {
      return name;
    }
  }
}
