package io.leasefs.fuse.kernel;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads from {@code /proc} what FUSE does not say about the thread that waits for a request. A
 * thread of another PID namespace has the id 0, and nothing is known about it.
 */
public final class CallingThread {
  private static final boolean X86 = System.getProperty("os.arch").equals("amd64");

  /** The numbers of write and pwrite64. */
  private static final Set<String> WRITES = X86 ? Set.of("1", "18") : Set.of("64", "68");

  /** The numbers of writev, pwritev and pwritev2. */
  private static final Set<String> VECTOR_WRITES =
      X86 ? Set.of("20", "296", "328") : Set.of("66", "70", "287");

  /** The numbers of chown and its variants. */
  private static final Set<String> CHOWNS =
      X86 ? Set.of("92", "93", "94", "260") : Set.of("54", "55");

  private static final Pattern PROCESS = Pattern.compile("\nTgid:\t(\\d+)\n");

  /** The 22nd field of {@code stat}. The second is a name in parentheses, with any characters. */
  private static final Pattern START_TICKS = Pattern.compile("(?s).*\\) (?:\\S+ ){19}(\\d+) ");

  private static final int PID_BITS = 22;
  private static final int IOVEC_BYTES = 16;
  private static final int MAX_IOVECS = 1024;
  private static final int MAX_ATTEMPTS = 2_000;
  private static final long PAUSE_NANOS = 50_000;

  /** By default, signals 17 to 23 (SIGCHLD to SIGURG) and 28 (SIGWINCH) do not end a process. */
  private static final long HARMLESS_SIGNALS = 0x7fL << 16 | 1L << 27;

  private static final long SIGKILL = 1L << 8;
  private static final long CAP_FSETID = 1L << 4;

  private CallingThread() {}

  /**
   * Returns the number of bytes that the thread's present system call writes. Empty if the call is
   * no write, or if this process may not trace the thread.
   */
  public static OptionalLong writeBytes(int thread) {
    try {
      String[] call = systemCall(thread).split(" ", -1);
      if (WRITES.contains(call[0])) {
        return OptionalLong.of(argument(call, 2));
      }
      if (VECTOR_WRITES.contains(call[0]) && argument(call, 2) <= MAX_IOVECS) {
        return OptionalLong.of(vectorBytes(thread, argument(call, 1), (int) argument(call, 2)));
      }
      return OptionalLong.empty();
    } catch (IOException notPermitted) {
      return OptionalLong.empty();
    }
  }

  /** Whether the thread is in a call of chown. False if this process may not trace it. */
  public static boolean isChangingOwner(int thread) {
    return CHOWNS.contains(systemCall(thread).split(" ", -1)[0]);
  }

  /** The kernel shows the call only once the thread has gone to sleep. */
  private static String systemCall(int thread) {
    String call = read(thread, "syscall");
    for (int i = 0; i < MAX_ATTEMPTS && call.startsWith("running"); i++) {
      LockSupport.parkNanos(PAUSE_NANOS);
      call = read(thread, "syscall");
    }
    return call;
  }

  private static long argument(String[] call, int index) {
    return Long.parseUnsignedLong(call[1 + index].substring("0x".length()), 16);
  }

  /** Reads only the lengths of the pieces. */
  private static long vectorBytes(int thread, long address, int pieces) throws IOException {
    ByteBuffer vector = ByteBuffer.allocate(pieces * IOVEC_BYTES).order(ByteOrder.nativeOrder());
    try (FileChannel memory = FileChannel.open(Path.of("/proc/" + thread + "/mem"))) {
      if (address < 0 || memory.read(vector, address) != vector.capacity()) {
        throw new EOFException("the vector is not mapped");
      }
    }
    long total = 0;
    for (int i = 0; i < pieces; i++) {
      total += vector.getLong(i * IOVEC_BYTES + Long.BYTES);
    }
    return total;
  }

  /** Whether the thread is in this group or has CAP_FSETID. True if nothing is known about it. */
  public static boolean mayKeepSetgid(int thread, int gid) {
    String status = read(thread, "status");
    return status.isEmpty() || mayKeepSetgid(status, gid);
  }

  /** The last of the four numbers after "Gid" is the one that counts for files. */
  static boolean mayKeepSetgid(String status, int gid) {
    String id = Integer.toUnsignedString(gid);
    Pattern member = Pattern.compile("\n(Gid:.*\t" + id + "\n|Groups:.*\\b" + id + "\\b)");
    return (mask(status, "CapEff") & CAP_FSETID) != 0 || member.matcher(status).find();
  }

  /** Whether the thread's process has this name. False if nothing is known about it. */
  public static boolean belongsTo(int thread, String program) {
    Matcher process = PROCESS.matcher(read(thread, "status"));
    return process.find()
        && read(Integer.parseInt(process.group(1)), "comm").strip().equals(program);
  }

  /**
   * A number for the thread's process. It includes the start time, because process ids are used
   * again. If the process is hidden from this one, it is the thread's id.
   */
  public static long process(int thread) {
    Matcher process = PROCESS.matcher(read(thread, "status"));
    int pid = process.find() ? Integer.parseInt(process.group(1)) : thread;
    Matcher start = START_TICKS.matcher(read(pid, "stat"));
    return start.lookingAt() ? Long.parseLong(start.group(1)) << PID_BITS | pid : pid;
  }

  /** Whether a signal is ending the thread's process. */
  static boolean isBeingKilled(int thread) {
    return hasFatalSignal(read(thread, "status"));
  }

  /** A fatal signal stays pending for the process while it closes its files. */
  static boolean hasFatalSignal(String status) {
    long survived =
        HARMLESS_SIGNALS | mask(status, "SigBlk") | mask(status, "SigIgn") | mask(status, "SigCgt");
    return (mask(status, "SigPnd") & SIGKILL) != 0 || (mask(status, "ShdPnd") & ~survived) != 0;
  }

  private static long mask(String status, String field) {
    Matcher line = Pattern.compile("\n" + field + ":\t([0-9a-f]{16})\n").matcher(status);
    return line.find() ? Long.parseUnsignedLong(line.group(1), 16) : 0;
  }

  /** Returns the empty string if the thread is unknown, or this process may not trace it. */
  private static String read(int thread, String file) {
    try {
      return Files.readString(Path.of("/proc/" + thread + "/" + file), StandardCharsets.ISO_8859_1);
    } catch (IOException unknown) {
      return "";
    }
  }
}
