package io.leasefs.fuse.kernel;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Arrays;

/**
 * A C function whose arguments and result are integers or pointers. The supported ABIs pass each of
 * those in a 64-bit slot, so all are declared as {@code long}. The caller narrows an {@code int}.
 */
@SuppressWarnings("restricted")
final class NativeFunction {
  /** The Java side of a C callback. It must not throw, because that would end the process. */
  interface Callback {
    void call(long[] arguments);
  }

  private final MethodHandle handle;

  NativeFunction(SymbolLookup library, String name, int arity) {
    this.handle =
        Linker.nativeLinker()
            .downcallHandle(
                library.findOrThrow(name), FunctionDescriptor.of(JAVA_LONG, longs(arity)))
            .asSpreader(long[].class, arity);
  }

  long call(long... arguments) {
    try {
      return (long) handle.invokeExact(arguments);
    } catch (Throwable failure) {
      throw new IllegalStateException("native call failed", failure);
    }
  }

  int callForInt(long... arguments) {
    return (int) call(arguments);
  }

  /** Returns the address of a C function that runs the callback. The arena owns it. */
  static long pointerTo(Callback callback, int arity, Arena arena) {
    try {
      MethodHandle target =
          MethodHandles.lookup()
              .findVirtual(Callback.class, "call", MethodType.methodType(void.class, long[].class))
              .bindTo(callback)
              .asCollector(long[].class, arity);
      return Linker.nativeLinker()
          .upcallStub(target, FunctionDescriptor.ofVoid(longs(arity)), arena)
          .address();
    } catch (ReflectiveOperationException impossible) {
      throw new LinkageError("Callback.call is missing", impossible);
    }
  }

  private static MemoryLayout[] longs(int count) {
    MemoryLayout[] layouts = new MemoryLayout[count];
    Arrays.fill(layouts, JAVA_LONG);
    return layouts;
  }
}
