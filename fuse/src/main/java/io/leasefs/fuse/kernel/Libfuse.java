package io.leasefs.fuse.kernel;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasefs.server.linux.NativeFunction;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.Optional;

/** The functions of libfuse 3 that a mount calls. */
final class Libfuse {
  /** The library's name changed in version 3.17. */
  private static final List<String> NAMES = List.of("libfuse3.so.3", "libfuse3.so.4");

  private static final MethodHandle REPLY_ATTRIBUTES =
      NativeFunction.link(FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG, ValueLayout.JAVA_DOUBLE));

  final NativeFunction newSession;
  final NativeFunction mount;
  final NativeFunction unmount;
  final NativeFunction destroy;
  final NativeFunction receive;
  final NativeFunction process;
  final NativeFunction invalidateInode;
  final NativeFunction invalidateEntry;
  final NativeFunction descriptor;
  final NativeFunction context;
  final NativeFunction interrupted;
  final NativeFunction addEntry;
  final NativeFunction addEntryWithAttributes;
  final NativeFunction replyError;
  final NativeFunction replyNone;
  final NativeFunction replyEntry;
  final NativeFunction replyCreate;
  final NativeFunction replyOpen;
  final NativeFunction replyWrite;
  final NativeFunction replyBuffer;
  final NativeFunction replyStatfs;
  final NativeFunction replyXattrSize;
  final NativeFunction replyLock;
  final NativeFunction replyLseek;
  private final MemorySegment replyAttributes;

  private Libfuse(SymbolLookup library) {
    newSession = new NativeFunction(library, "fuse_session_new", 4);
    mount = new NativeFunction(library, "fuse_session_mount", 2);
    unmount = new NativeFunction(library, "fuse_session_unmount", 1);
    destroy = new NativeFunction(library, "fuse_session_destroy", 1);
    receive = new NativeFunction(library, "fuse_session_receive_buf", 2);
    process = new NativeFunction(library, "fuse_session_process_buf", 2);
    invalidateInode = new NativeFunction(library, "fuse_lowlevel_notify_inval_inode", 4);
    invalidateEntry = new NativeFunction(library, "fuse_lowlevel_notify_inval_entry", 4);
    descriptor = new NativeFunction(library, "fuse_session_fd", 1);
    context = new NativeFunction(library, "fuse_req_ctx", 1);
    interrupted = new NativeFunction(library, "fuse_req_interrupted", 1);
    addEntry = new NativeFunction(library, "fuse_add_direntry", 6);
    addEntryWithAttributes = new NativeFunction(library, "fuse_add_direntry_plus", 6);
    replyError = new NativeFunction(library, "fuse_reply_err", 2);
    replyNone = new NativeFunction(library, "fuse_reply_none", 1);
    replyEntry = new NativeFunction(library, "fuse_reply_entry", 2);
    replyCreate = new NativeFunction(library, "fuse_reply_create", 3);
    replyOpen = new NativeFunction(library, "fuse_reply_open", 2);
    replyWrite = new NativeFunction(library, "fuse_reply_write", 2);
    replyBuffer = new NativeFunction(library, "fuse_reply_buf", 3);
    replyStatfs = new NativeFunction(library, "fuse_reply_statfs", 2);
    replyXattrSize = new NativeFunction(library, "fuse_reply_xattr", 2);
    replyLock = new NativeFunction(library, "fuse_reply_lock", 2);
    replyLseek = new NativeFunction(library, "fuse_reply_lseek", 2);
    replyAttributes = library.findOrThrow("fuse_reply_attr");
  }

  /** Loads the library; empty if it is not installed. */
  static Optional<Libfuse> load() {
    return NAMES.stream()
        .flatMap(name -> NativeFunction.findLibrary(name).stream())
        .findFirst()
        .map(Libfuse::new);
  }

  void replyAttributes(long request, long stat, double validSeconds) {
    try {
      REPLY_ATTRIBUTES.invokeExact(replyAttributes, request, stat, validSeconds);
    } catch (Throwable failure) {
      throw new IllegalStateException("native call failed", failure);
    }
  }
}
