package io.leasefs.fuse.kernel;

import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;

/** The system calls that the JDK does not offer. */
public final class Libc {
  private static final SymbolLookup LIBRARY = Linker.nativeLinker().defaultLookup();
  private static final NativeFunction WRITE = new NativeFunction(LIBRARY, "write", 3);

  private Libc() {}

  /** Leaves the process group and the terminal, unless this process leads that group. */
  public static void startSession() {
    new NativeFunction(LIBRARY, "setsid", 0).call();
  }

  /** Returns whether one call has written all the bytes. */
  static boolean write(int descriptor, MemorySegment bytes) {
    return WRITE.call(descriptor, bytes.address(), bytes.byteSize()) == bytes.byteSize();
  }
}
