package io.leasefs.fuse.kernel;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.base.Utf8;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;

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

  /** Fails with EILSEQ if the bytes are not UTF-8. */
  static String getString(long address) {
    String text = ALL.getString(address);
    // Invalid bytes decode to U+FFFD, which is also a valid character.
    if (text.indexOf('\uFFFD') >= 0
        && !Utf8.isWellFormed(
            ALL.getString(address, StandardCharsets.ISO_8859_1)
                .getBytes(StandardCharsets.ISO_8859_1))) {
      throw Errno.EILSEQ.exception();
    }
    return text;
  }

  static MemorySegment slice(long address, long bytes) {
    return ALL.asSlice(address, bytes);
  }
}
