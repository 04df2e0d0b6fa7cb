package io.leasefs.fuse.kernel;

import io.leasefs.common.model.LockRange;
import io.leasefs.server.linux.NativeFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;

/**
 * One call from libfuse: its arguments, by position, and the means to answer it. Only the first
 * answer counts, because it frees the request.
 */
final class Request implements Operations.Waiter {
  /**
   * Half of the margin that leases leave between granting a timeout and the kernel's starting it.
   */
  private static final long MAX_CACHED_AGE_NANOS = 100_000_000L;

  final Slot slot;
  final long receivedNanos = System.nanoTime();
  private final Operations fs;
  private final long[] arguments;
  private final long id;
  private final Operations.Caller caller;
  private final int thread;
  private final int umask;

  // Guarded by this.
  private boolean answered;

  Request(Operations fs, Slot slot, long[] arguments) {
    this.fs = fs;
    this.slot = slot;
    this.arguments = arguments;
    this.id = arguments[0];
    long context = Libfuse.CONTEXT.call(id);
    this.caller = Structs.getCaller(context);
    this.thread = Structs.getThread(context);
    this.umask = Structs.getUmask(context);
  }

  /** The inode or parent directory, which every request names first. */
  long inode() {
    return arguments[1];
  }

  long longAt(int position) {
    return arguments[position];
  }

  int intAt(int position) {
    return (int) arguments[position];
  }

  String textAt(int position) {
    return NativeMemory.getString(arguments[position]);
  }

  /** The memory at this argument, whose length is the next argument. */
  MemorySegment bytesAt(int position) {
    return NativeMemory.slice(arguments[position], arguments[position + 1]);
  }

  /** The handle in the {@code fuse_file_info} at this position. */
  long handleAt(int position) {
    return Structs.getHandle(arguments[position]);
  }

  Operations.Caller caller() {
    return caller;
  }

  /** Only requests that create something have it. */
  int umask() {
    return umask;
  }

  int thread() {
    return thread;
  }

  @Override
  public synchronized boolean isInterrupted() {
    return answered || Libfuse.INTERRUPTED.callForInt(id) != 0;
  }

  @Override
  public synchronized boolean isGone() {
    return answered;
  }

  void fail(Errno errno) {
    reply(Libfuse.REPLY_ERROR, id, errno.number);
  }

  void succeed() {
    reply(Libfuse.REPLY_ERROR, id, 0);
  }

  void replyNothing() {
    reply(Libfuse.REPLY_NONE, id);
  }

  /** Returns false if the kernel has abandoned the request, and so took no reference. */
  boolean replyEntry(Stat stat) {
    return withStruct(
        at -> Structs.putEntry(at, timely(stat)), at -> Libfuse.REPLY_ENTRY.call(id, at));
  }

  /** Returns false if the kernel has abandoned the request, and so will not release the file. */
  boolean replyCreated(Stat stat, Operations.Opened opened) {
    try (Arena arena = Arena.ofConfined()) {
      long file = arena.allocate(Structs.MAX_BYTES, Long.BYTES).address();
      Structs.putOpened(file, opened);
      return withStruct(
          at -> Structs.putEntry(at, timely(stat)), at -> Libfuse.REPLY_CREATE.call(id, at, file));
    }
  }

  /** Returns false if the kernel has abandoned the request, and so will not release the file. */
  boolean replyOpened(Operations.Opened opened) {
    return withStruct(at -> Structs.putOpened(at, opened), at -> Libfuse.REPLY_OPEN.call(id, at));
  }

  /** Answers a lookup with ENOENT, which the kernel may remember for this long. */
  void replyMissing(Duration valid) {
    withStruct(
        at -> Structs.putNameValid(at, isLate() ? Duration.ZERO : valid),
        at -> Libfuse.REPLY_ENTRY.call(id, at));
  }

  void replyAttributes(Stat stat) {
    try (Arena arena = Arena.ofConfined()) {
      long at = arena.allocate(Structs.MAX_BYTES, Long.BYTES).address();
      Structs.putStat(at, stat);
      if (claim()) {
        Libfuse.replyAttributes(id, at, Structs.validSeconds(timely(stat)));
      }
    }
  }

  void replySpace(Operations.Space space) {
    withStruct(at -> Structs.putSpace(at, space), at -> Libfuse.REPLY_STATFS.call(id, at));
  }

  void replyConflict(Optional<LockRange> conflict) {
    withStruct(at -> Structs.putConflict(at, conflict), at -> Libfuse.REPLY_LOCK.call(id, at));
  }

  void replyOffset(long offset) {
    reply(Libfuse.REPLY_LSEEK, id, offset);
  }

  void replyWritten(long bytes) {
    if (claim(0, slot == Slot.WRITE ? bytes : 0)) { // A copied range moves no data.
      Libfuse.REPLY_WRITE.call(id, bytes);
    }
  }

  void replyBytes(MemorySegment buffer, long bytes) {
    if (claim(slot == Slot.READ ? bytes : 0, 0)) {
      Libfuse.REPLY_BUFFER.call(id, buffer.address(), bytes);
    }
  }

  void replyBytes(byte[] bytes) {
    try (Arena arena = Arena.ofConfined()) {
      replyBytes(arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes), bytes.length);
    }
  }

  /** Answers a request for an extended attribute, or for its size if {@code room} is 0. */
  void replyXattr(byte[] value, long room) {
    if (room == 0) {
      reply(Libfuse.REPLY_XATTR_SIZE, id, value.length);
    } else if (room < value.length) {
      fail(Errno.ERANGE);
    } else {
      replyBytes(value);
    }
  }

  /** The entries must fit into the buffer. Returns false if the kernel took no references. */
  boolean replyListing(MemorySegment buffer, List<ListingRequests.Entry> entries) {
    long used = putListing(buffer, entries);
    if (isLate()) {
      used = putListing(buffer, entries); // The first entries may still have got timeouts.
    }
    return claim() && Libfuse.REPLY_BUFFER.callForInt(id, buffer.address(), used) == 0;
  }

  private long putListing(MemorySegment buffer, List<ListingRequests.Entry> entries) {
    boolean withAttributes = slot == Slot.READDIRPLUS;
    NativeFunction add = withAttributes ? Libfuse.ADD_ENTRY_WITH_ATTRIBUTES : Libfuse.ADD_ENTRY;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment struct = arena.allocate(Structs.MAX_BYTES, Long.BYTES);
      long used = 0;
      for (ListingRequests.Entry entry : entries) {
        long at = struct.fill((byte) 0).address();
        if (withAttributes) {
          Structs.putBareEntry(at, entry.inode(), entry.type());
        } else {
          Structs.putType(at, entry.inode(), entry.type());
        }
        entry.stat().ifPresent(stat -> Structs.putEntry(at, timely(stat)));
        long name = arena.allocateFrom(entry.name()).address();
        long room = buffer.byteSize() - used;
        // libfuse does not use the request here, so it may have been answered.
        used += add.call(id, buffer.address() + used, room, name, at, entry.nextOffset());
      }
      return used;
    }
  }

  /** After a pause of this process, a timeout could outlast the lease that it was granted under. */
  private boolean isLate() {
    return System.nanoTime() - receivedNanos > MAX_CACHED_AGE_NANOS;
  }

  private Stat timely(Stat stat) {
    return isLate() ? stat.uncached() : stat;
  }

  private boolean claim() {
    return claim(0, 0);
  }

  /** Returns whether this is the first answer, and then counts the request. */
  private boolean claim(long readBytes, long writtenBytes) {
    boolean first = markAnswered();
    if (first && slot != Slot.FORGET) {
      long inode = slot == Slot.SYMLINK ? longAt(2) : inode();
      fs.answered(inode, readBytes, writtenBytes, System.nanoTime() - receivedNanos);
    }
    return first;
  }

  private synchronized boolean markAnswered() {
    boolean first = !answered;
    answered = true;
    return first;
  }

  private void reply(NativeFunction function, long... values) {
    if (claim()) {
      function.call(values);
    }
  }

  private boolean withStruct(LongConsumer fill, LongUnaryOperator reply) {
    try (Arena arena = Arena.ofConfined()) {
      long at = arena.allocate(Structs.MAX_BYTES, Long.BYTES).address();
      fill.accept(at);
      return claim() && (int) reply.applyAsLong(at) == 0;
    }
  }
}
