package io.leasefs.fuse.kernel;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.FileMode;
import io.leasefs.server.linux.NativeFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Builds libfuse's table of callbacks, each of which decodes a request and calls the file system.
 */
final class Dispatcher {
  /** The members of {@code struct fuse_lowlevel_ops} up to {@code lseek}. */
  static final int SLOTS = 44;

  static final long TABLE_BYTES = (long) SLOTS * Long.BYTES;

  /** The largest read or write. It is also the largest record, so an append is never split. */
  static final int MAX_IO_BYTES = 1 << 20;

  /** The name that the kernel sends for O_TMPFILE. */
  private static final String UNNAMED = "/";

  /** The bit of a change of attributes that says that it removes the setuid and setgid bits. */
  static final int REMOVES_PRIVILEGES = 1 << 10;

  /** The flag with which an ACL must also remove the setgid bit. Programs cannot set it. */
  static final int XATTR_CLEARS_SETGID = 1 << 30;

  private static final int RENAME_NOREPLACE = 1;
  private static final int RENAME_EXCHANGE = 2;
  private static final int RENAME_WHITEOUT = 4;
  private static final int XATTR_CREATE = 1;
  private static final int XATTR_REPLACE = 2;

  /** Each thread that receives requests binds this to {@link #MAX_IO_BYTES} of its own. */
  static final ScopedValue<Supplier<MemorySegment>> REPLY_BUFFER = ScopedValue.newInstance();

  private interface Handler {
    void handle(Request request);
  }

  private final Operations fs;
  private final MemorySegment table;
  private final Arena arena;
  private final RunningRequests running;
  private final WaitingRequests waiting;
  private final OpenFileRequests files;

  private Dispatcher(Operations fs, Arena arena, RunningRequests running, WaitingRequests waiting) {
    this.fs = fs;
    this.arena = arena;
    this.running = running;
    this.waiting = waiting;
    this.files = new OpenFileRequests(fs, waiting);
    this.table = arena.allocate(TABLE_BYTES, Long.BYTES);
  }

  /** Returns the address of a {@code struct fuse_lowlevel_ops} that serves this file system. */
  static long tableOf(
      Operations fs, Arena arena, RunningRequests running, WaitingRequests waiting) {
    Dispatcher dispatcher = new Dispatcher(fs, arena, running, waiting);
    dispatcher.table.setAtIndex(
        JAVA_LONG,
        0,
        NativeFunction.pointerTo(arguments -> Handshake.configureLibrary(arguments[1]), 2, arena));
    dispatcher.addNames();
    dispatcher.addAttributes();
    dispatcher.addFiles();
    dispatcher.addLocks();
    return dispatcher.table.address();
  }

  private void addNames() {
    add(Slot.LOOKUP, this::lookUp);
    add(Slot.FORGET, this::forget);
    add(Slot.READLINK, r -> r.replyBytes(fs.readLink(r.inode()).getBytes(UTF_8)));
    add(
        Slot.MKNOD,
        r ->
            entry(
                r,
                fs.makeNode(r.caller(), r.inode(), r.textAt(2), mode(r) | type(r), r.longAt(4))));
    add(Slot.MKDIR, r -> entry(r, fs.makeDirectory(r.caller(), r.inode(), r.textAt(2), mode(r))));
    add(
        Slot.SYMLINK,
        r -> entry(r, fs.makeSymlink(r.caller(), r.longAt(2), r.textAt(3), r.textAt(1))));
    add(Slot.UNLINK, this::remove);
    add(Slot.RMDIR, this::remove);
    addAction(Slot.RENAME, this::rename);
    add(
        Slot.LINK,
        r -> show(r, fs.link(r.inode(), r.longAt(2), r.textAt(3)), stat -> entry(r, stat)));
    add(Slot.OPENDIR, this::openDirectory);
    ListingRequests listings = new ListingRequests(fs);
    add(Slot.READDIR, listings::read);
    add(Slot.READDIRPLUS, listings::read);
    addAction(Slot.RELEASEDIR, r -> fs.releaseDirectory(r.handleAt(2)));
    addAction(Slot.FSYNCDIR, r -> fs.syncDirectory(r.inode()));
  }

  private void addAttributes() {
    add(Slot.GETATTR, r -> show(r, fs.getAttributes(r.inode()), r::replyAttributes));
    add(Slot.SETATTR, this::setAttributes);
    addAction(Slot.ACCESS, r -> fs.checkAccess(r.inode(), r.intAt(2)));
    add(Slot.STATFS, r -> r.replySpace(fs.space()));
    addAction(Slot.SETXATTR, this::setXattr);
    add(Slot.GETXATTR, r -> r.replyXattr(fs.getXattr(r.inode(), r.textAt(2)), r.longAt(3)));
    add(Slot.LISTXATTR, this::listXattrs);
    addAction(Slot.REMOVEXATTR, r -> fs.removeXattr(r.inode(), r.textAt(2)));
  }

  private void addFiles() {
    add(Slot.CREATE, this::create);
    add(Slot.OPEN, this::open);
    add(Slot.READ, files::read);
    add(Slot.WRITE, files::write);
    add(Slot.FLUSH, files::flush);
    add(Slot.FSYNC, files::sync);
    addAction(Slot.RELEASE, r -> fs.release(r.handleAt(2)));
    add(Slot.FALLOCATE, files::allocate);
    add(Slot.LSEEK, files::seek);
    add(
        Slot.COPY_FILE_RANGE,
        r ->
            r.replyWritten(
                fs.copyRange(r.handleAt(3), r.longAt(2), r.handleAt(6), r.longAt(5), r.longAt(7))));
  }

  private void addLocks() {
    add(Slot.GETLK, files::testRangeLock);
    add(Slot.SETLK, files::setRangeLock);
    add(Slot.FLOCK, files::setWholeFileLock);
  }

  private void add(Slot slot, Handler handler) {
    NativeFunction.Callback callback =
        arguments -> {
          Request request = new Request(fs, slot, arguments);
          running.count(slot);
          running.serve(
              request, () -> OverflowThreads.inTurn(request, () -> handler.handle(request)), fs);
        };
    table.setAtIndex(JAVA_LONG, slot.index, NativeFunction.pointerTo(callback, slot.arity, arena));
  }

  /** Adds a request whose reply is only success or an error. */
  private void addAction(Slot slot, Handler action) {
    add(
        slot,
        request -> {
          action.handle(request);
          request.succeed();
        });
  }

  private static int mode(Request request) {
    return FileMode.withUmask(request.intAt(3) & Stat.PERMISSION_MASK, request.umask());
  }

  private static int type(Request request) {
    return request.intAt(3) & Stat.TYPE_MASK;
  }

  /** The kernel starts a timeout when it gets the reply, so a delayed one must have none. */
  private void show(Request request, Stat stat, Consumer<Stat> reply) {
    CompletableFuture<Void> ready = fs.beforeShowing(stat);
    Stat shown = ready.isDone() ? stat : stat.uncached();
    waiting.after(ready, request, () -> reply.accept(shown));
  }

  private void setAttributes(Request request) {
    Operations.Changes changes = Structs.getChanges(request.longAt(2), request.intAt(3));
    if ((request.intAt(3) & REMOVES_PRIVILEGES) != 0 || changes.isEmpty()) {
      changes = fs.withoutPrivileges(request.inode(), changes, request.caller(), request.thread());
    }
    Stat stat = fs.setAttributes(request.inode(), changes, request.thread());
    if (changes.lengthBytes().isPresent()) {
      // The kernel suspends write-back until this reply, so an invalidation might never end.
      request.replyAttributes(stat);
    } else {
      show(request, stat, request::replyAttributes);
    }
  }

  private void lookUp(Request request) {
    try {
      show(request, fs.lookUp(request.inode(), request.textAt(2)), stat -> entry(request, stat));
    } catch (ErrnoException failure) {
      if (failure.missingFor.isZero()) {
        throw failure;
      }
      request.replyMissing(failure.missingFor);
    }
  }

  private void remove(Request request) {
    waiting.replyAfter(
        fs.remove(request.inode(), request.textAt(2), request.thread()), request, request::fail);
  }

  private void entry(Request request, Stat stat) {
    if (!request.replyEntry(stat)) {
      fs.forget(stat.inode(), 1);
    }
  }

  private void forget(Request request) {
    fs.forget(request.inode(), request.longAt(2));
    request.replyNothing();
  }

  private void rename(Request request) {
    int flags = request.intAt(5);
    long parent = request.inode();
    String name = request.textAt(2);
    long newParent = request.longAt(3);
    String newName = request.textAt(4);
    boolean replace = (flags & RENAME_NOREPLACE) == 0;
    switch (flags & ~RENAME_NOREPLACE) {
      case 0 -> fs.rename(parent, name, newParent, newName, replace);
      case RENAME_EXCHANGE -> fs.exchange(parent, name, newParent, newName);
      case RENAME_WHITEOUT ->
          fs.renameWithWhiteout(request.caller(), parent, name, newParent, newName, replace);
      default -> throw Errno.EINVAL.exception();
    }
  }

  private void openDirectory(Request request) {
    fs.admitToDirectory(request.caller(), request.thread());
    long handle = fs.openDirectory(request.inode());
    if (!request.replyOpened(
        new Operations.Opened(handle, /* keepPages= */ false, /* direct= */ false))) {
      fs.releaseDirectory(handle);
    }
  }

  private void setXattr(Request request) {
    Operations.XattrMode mode =
        switch (request.intAt(5)) {
          case 0 -> Operations.XattrMode.ANY;
          case XATTR_CREATE -> Operations.XattrMode.CREATE;
          case XATTR_REPLACE -> Operations.XattrMode.REPLACE;
          case XATTR_CLEARS_SETGID -> Operations.XattrMode.CLEARING_SETGID;
          default -> throw Errno.EINVAL.exception();
        };
    byte[] value = request.bytesAt(3).toArray(ValueLayout.JAVA_BYTE);
    fs.setXattr(request.inode(), request.textAt(2), value, mode);
  }

  private void listXattrs(Request request) {
    StringBuilder names = new StringBuilder();
    fs.listXattrs(request.inode(), request.caller())
        .forEach(name -> names.append(name).append('\0'));
    request.replyXattr(names.toString().getBytes(UTF_8), request.longAt(2));
  }

  private void create(Request request) {
    String name = request.textAt(2);
    Operations.OpenFlags flags = Structs.getFlags(request.longAt(4));
    Operations.Created created =
        name.equals(UNNAMED)
            ? fs.createUnnamed(request.caller(), request.inode(), mode(request), flags)
            : fs.create(
                request.caller(), request.inode(), name, mode(request), flags, request.thread());
    CompletableFuture<Void> ready = fs.file(created.opened().handle()).beforeOpened();
    Stat shown = ready.isDone() ? created.stat() : created.stat().uncached();
    waiting.after(
        ready,
        request,
        () -> {
          if (!request.replyCreated(shown, created.opened())) {
            abandon(created.opened());
            fs.forget(shown.inode(), 1);
          }
        });
  }

  private void open(Request request) {
    Operations.Opened opened = fs.open(request.inode(), Structs.getFlags(request.longAt(2)));
    waiting.after(
        fs.file(opened.handle()).beforeOpened(),
        request,
        () -> {
          if (!request.replyOpened(opened)) {
            abandon(opened);
          }
        });
  }

  /** The request is gone, so a failure can only be logged. */
  private void abandon(Operations.Opened opened) {
    try {
      fs.release(opened.handle());
    } catch (RuntimeException failure) {
      var _ = fs.errnoOf(failure);
    }
  }
}
