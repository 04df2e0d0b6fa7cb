package io.leasefs.fuse.kernel;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** Reads and writes the memory that libfuse passes by address. Nothing checks the bounds. */
@SuppressWarnings("restricted")
final class NativeMemory {
  private static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  private NativeMemory() {}

  static short getShort(long address) {
    return ALL.get(ValueLayout.JAVA_SHORT, address);
  }

  static int getInt(long address) {
    return ALL.get(ValueLayout.JAVA_INT, address);
  }

  static long getLong(long address) {
    return ALL.get(JAVA_LONG, address);
  }

  static void putInt(long address, int value) {
    ALL.set(ValueLayout.JAVA_INT, address, value);
  }

  static void putLong(long address, long value) {
    ALL.set(JAVA_LONG, address, value);
  }

  /** Bytes that are not UTF-8 become U+FFFD. */
  static String getString(long address) {
    return ALL.getString(address);
  }

  static MemorySegment slice(long address, long bytes) {
    return ALL.asSlice(address, bytes);
  }
}
