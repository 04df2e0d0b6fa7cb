package io.leasefs.fuse.kernel;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.base.Preconditions;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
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

  /** Both ABIs pass this many arguments in registers, where a function ignores those it lacks. */
  private static final int MAX_ARITY = 6;

  /**
   * All functions share one constant handle. The JVM would generate and compile a class for each of
   * their own.
   */
  private static final MethodHandle CALL =
      Linker.nativeLinker().downcallHandle(FunctionDescriptor.of(JAVA_LONG, longs(MAX_ARITY)));

  private final MemorySegment address;
  private final int arity;

  NativeFunction(SymbolLookup library, String name, int arity) {
    Preconditions.checkArgument(arity <= MAX_ARITY, "%s has %s arguments", name, arity);
    this.address = library.findOrThrow(name);
    this.arity = arity;
  }

  long call(long... arguments) {
    Preconditions.checkArgument(
        arguments.length == arity, "%s arguments, not %s", arguments.length, arity);
    long[] all = Arrays.copyOf(arguments, MAX_ARITY);
    try {
      return (long) CALL.invokeExact(address, all[0], all[1], all[2], all[3], all[4], all[5]);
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
