package io.leasefs.fuse.kernel;

import io.leasefs.server.linux.NativeFunction;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Answers the kernel's first request, which chooses the features of the connection. libfuse 3.14
 * cannot ask for all that the mount uses, so its own answer is discarded.
 *
 * <p>docs/internals/mount-requests.md says why the other features are left out.
 */
final class Handshake {
  private static final int POSIX_LOCKS = 1 << 1;
  private static final int EXPORT_SUPPORT = 1 << 4;
  private static final int BIG_WRITES = 1 << 5;
  private static final int DONT_MASK = 1 << 6;
  private static final int FLOCK_LOCKS = 1 << 10;
  private static final int DO_READDIRPLUS = 1 << 13;
  private static final int READDIRPLUS_AUTO = 1 << 14;
  private static final int PARALLEL_DIROPS = 1 << 18;
  private static final int POSIX_ACL = 1 << 20;
  private static final int MAX_PAGES = 1 << 22;
  private static final int CACHE_SYMLINKS = 1 << 23;
  private static final int HANDLE_KILLPRIV_V2 = 1 << 28;
  private static final int SETXATTR_EXT = 1 << 29;
  private static final int INIT_EXT = 1 << 30;
  private static final int WANTED =
      POSIX_LOCKS
          | EXPORT_SUPPORT
          | BIG_WRITES
          | DONT_MASK
          | FLOCK_LOCKS
          | DO_READDIRPLUS
          | READDIRPLUS_AUTO
          | PARALLEL_DIROPS
          | MAX_PAGES
          | CACHE_SYMLINKS
          | HANDLE_KILLPRIV_V2
          | SETXATTR_EXT
          | INIT_EXT;

  /** In the second word of features, which exists only with {@link #INIT_EXT}. */
  private static final int DIRECT_IO_ALLOW_MMAP = 1 << 4;

  private static final int PROTOCOL_MAJOR = 7;
  private static final int PROTOCOL_MINOR = 33;
  private static final int REQUEST_ID = 8;
  private static final int REQUEST_READ_AHEAD = 48;
  private static final int REQUEST_FEATURES = 52;
  private static final int REQUEST_MORE_FEATURES = 56;
  private static final int REPLY_BYTES = 80;

  /** The kernel refuses a reply with this id as it does one to an interrupted request. */
  private static final long UNUSED_ID = 1L << 62;

  private static final int CONNECTION_MAX_WRITE = 8;
  private static final int CONNECTION_WANT = 24;

  private Handshake() {}

  /**
   * Returns the {@code fuse_out_header} and {@code fuse_init_out} to send once libfuse has
   * processed this request, and changes the request so that libfuse's reply has no effect.
   *
   * @param kernelChecksAccess whether the kernel checks modes. Enforcing ACLs would turn that on.
   */
  static ByteBuffer takeOver(long request, boolean kernelChecksAccess) {
    int wanted = kernelChecksAccess ? WANTED | POSIX_ACL : WANTED;
    long id = NativeMemory.getLong(request + REQUEST_ID);
    NativeMemory.putLong(request + REQUEST_ID, UNUSED_ID);
    int pageBytes = NativeFunction.libc("getpagesize", 0).callForInt();
    return ByteBuffer.allocate(REPLY_BYTES)
        .order(ByteOrder.nativeOrder())
        .putInt(REPLY_BYTES)
        .putInt(0) // error
        .putLong(id)
        .putInt(PROTOCOL_MAJOR)
        .putInt(PROTOCOL_MINOR)
        .putInt(NativeMemory.getInt(request + REQUEST_READ_AHEAD))
        .putInt(NativeMemory.getInt(request + REQUEST_FEATURES) & wanted)
        .putInt(0) // max_background and congestion_threshold: the kernel's defaults
        .putInt(Dispatcher.MAX_IO_BYTES) // max_write
        .putInt(1) // time_gran
        .putShort((short) (Dispatcher.MAX_IO_BYTES / pageBytes)) // max_pages
        .putShort((short) 0) // map_alignment
        .putInt(offersDirectMappings(request) ? DIRECT_IO_ALLOW_MMAP : 0);
  }

  /** Whether requests to set an extended attribute will have a second word of flags. */
  static boolean offersLongSetxattr(long request) {
    return (NativeMemory.getInt(request + REQUEST_FEATURES) & SETXATTR_EXT) != 0;
  }

  /** See {@link KernelCache#mapsDirectOpenings}. */
  static boolean offersDirectMappings(long request) {
    return (NativeMemory.getInt(request + REQUEST_FEATURES) & INIT_EXT) != 0
        && (NativeMemory.getInt(request + REQUEST_MORE_FEATURES) & DIRECT_IO_ALLOW_MMAP) != 0;
  }

  /** Sizes libfuse's buffers and turns off its optional features, in a {@code fuse_conn_info}. */
  static void configureLibrary(long connection) {
    NativeMemory.putInt(connection + CONNECTION_WANT, 0);
    NativeMemory.putInt(connection + CONNECTION_MAX_WRITE, Dispatcher.MAX_IO_BYTES);
  }
}
