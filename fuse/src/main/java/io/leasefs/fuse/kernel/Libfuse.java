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

/** The functions of libfuse 3 that a mount calls. Check {@link Library#isInstalled} first. */
final class Libfuse {
  /** Loads the library, without linking its functions. */
  static final class Library {
    /** The library's name changed in version 3.17. */
    private static final List<String> NAMES = List.of("libfuse3.so.3", "libfuse3.so.4");

    private Library() {}

    static boolean isInstalled() {
      return find().isPresent();
    }

    private static Optional<SymbolLookup> find() {
      return NAMES.stream().flatMap(name -> NativeFunction.findLibrary(name).stream()).findFirst();
    }
  }

  private static final SymbolLookup LIBRARY = Library.find().orElseThrow();
  private static final MemorySegment REPLY_ATTR = LIBRARY.findOrThrow("fuse_reply_attr");
  private static final MethodHandle REPLY_ATTRIBUTES =
      NativeFunction.link(FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG, ValueLayout.JAVA_DOUBLE));

  static final NativeFunction NEW_SESSION = function("fuse_session_new", 4);
  static final NativeFunction MOUNT = function("fuse_session_mount", 2);
  static final NativeFunction UNMOUNT = function("fuse_session_unmount", 1);
  static final NativeFunction DESTROY = function("fuse_session_destroy", 1);
  static final NativeFunction RECEIVE = function("fuse_session_receive_buf", 2);
  static final NativeFunction PROCESS = function("fuse_session_process_buf", 2);
  static final NativeFunction INVALIDATE_INODE = function("fuse_lowlevel_notify_inval_inode", 4);
  static final NativeFunction INVALIDATE_ENTRY = function("fuse_lowlevel_notify_inval_entry", 4);
  static final NativeFunction DESCRIPTOR = function("fuse_session_fd", 1);
  static final NativeFunction CONTEXT = function("fuse_req_ctx", 1);
  static final NativeFunction INTERRUPTED = function("fuse_req_interrupted", 1);
  static final NativeFunction ADD_ENTRY = function("fuse_add_direntry", 6);
  static final NativeFunction ADD_ENTRY_WITH_ATTRIBUTES = function("fuse_add_direntry_plus", 6);
  static final NativeFunction REPLY_ERROR = function("fuse_reply_err", 2);
  static final NativeFunction REPLY_NONE = function("fuse_reply_none", 1);
  static final NativeFunction REPLY_ENTRY = function("fuse_reply_entry", 2);
  static final NativeFunction REPLY_CREATE = function("fuse_reply_create", 3);
  static final NativeFunction REPLY_OPEN = function("fuse_reply_open", 2);
  static final NativeFunction REPLY_WRITE = function("fuse_reply_write", 2);
  static final NativeFunction REPLY_BUFFER = function("fuse_reply_buf", 3);
  static final NativeFunction REPLY_STATFS = function("fuse_reply_statfs", 2);
  static final NativeFunction REPLY_XATTR_SIZE = function("fuse_reply_xattr", 2);
  static final NativeFunction REPLY_LOCK = function("fuse_reply_lock", 2);
  static final NativeFunction REPLY_LSEEK = function("fuse_reply_lseek", 2);

  private Libfuse() {}

  private static NativeFunction function(String name, int arity) {
    return new NativeFunction(LIBRARY, name, arity);
  }

  static void replyAttributes(long request, long stat, double validSeconds) {
    try {
      REPLY_ATTRIBUTES.invokeExact(REPLY_ATTR, request, stat, validSeconds);
    } catch (Throwable failure) {
      throw new IllegalStateException("native call failed", failure);
    }
  }
}
