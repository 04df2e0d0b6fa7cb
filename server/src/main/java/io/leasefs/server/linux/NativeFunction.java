package io.leasefs.server.linux;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Preconditions;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.Optional;

/**
 * A C function whose arguments and result are integers or pointers. The supported ABIs pass each of
 * those in a 64-bit slot, so all are declared as {@code long}. The caller narrows an {@code int}.
 *
 * <p>All functions share two constant handles, each linked at its first use. The JVM would generate
 * and compile a class for each further handle, which delays the start of a command.
 */
@SuppressWarnings("restricted") // The JVM is started with enable-native-access.
public final class NativeFunction {
  /** The Java side of a C callback. It must not throw, because that would end the process. */
  public interface Callback {
    void call(long[] arguments);
  }

  /** Both ABIs pass this many arguments in registers, where a function ignores those it lacks. */
  private static final int MAX_ARITY = 6;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final FunctionDescriptor TYPE = FunctionDescriptor.of(JAVA_LONG, longs(MAX_ARITY));

  public static final SymbolLookup LIBC = LINKER.defaultLookup();

  private static final class Plain {
    static final MethodHandle CALL = link(TYPE);
  }

  private static final class WithErrno {
    static final MethodHandle CALL = link(TYPE, Linker.Option.captureCallState("errno"));
    static final MemoryLayout STATE = Linker.Option.captureStateLayout();
    static final long OFFSET = STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));
  }

  /** What a call has returned. The error number has a meaning only if the call has failed. */
  public record Result(long value, int errno) {
    /** The value of a function that returns an {@code int}. */
    public int intValue() {
      return (int) value;
    }
  }

  private final String name;
  private final MemorySegment address;
  private final int arity;

  public NativeFunction(SymbolLookup library, String name, int arity) {
    Preconditions.checkArgument(arity <= MAX_ARITY, "%s has %s arguments", name, arity);
    this.name = name;
    this.address = library.findOrThrow(name);
    this.arity = arity;
  }

  /** A function of the C library. */
  public static NativeFunction libc(String name, int arity) {
    return new NativeFunction(LIBC, name, arity);
  }

  /** Loads a shared library; empty if it is not installed. */
  public static Optional<SymbolLookup> findLibrary(String name) {
    try {
      return Optional.of(SymbolLookup.libraryLookup(name, Arena.global()));
    } catch (IllegalArgumentException notInstalled) {
      return Optional.empty();
    }
  }

  /**
   * Returns a further handle, for a call that needs other types or options. Its first argument is
   * the address of the function.
   */
  public static MethodHandle link(FunctionDescriptor type, Linker.Option... options) {
    return LINKER.downcallHandle(type, options);
  }

  public long call(long... arguments) {
    long[] all = padded(arguments);
    try {
      return (long) Plain.CALL.invokeExact(address, all[0], all[1], all[2], all[3], all[4], all[5]);
    } catch (Throwable failure) {
      throw new IllegalStateException(name + " cannot be called", failure);
    }
  }

  public int callForInt(long... arguments) {
    return (int) call(arguments);
  }

  public Result callWithErrno(long... arguments) {
    long[] all = padded(arguments);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(WithErrno.STATE);
      long value =
          (long)
              WithErrno.CALL.invokeExact(
                  address, state, all[0], all[1], all[2], all[3], all[4], all[5]);
      return new Result(value, state.get(JAVA_INT, WithErrno.OFFSET));
    } catch (Throwable failure) {
      throw new IllegalStateException(name + " cannot be called", failure);
    }
  }

  /**
   * Calls a function that returns an {@code int}, which is negative after a failure.
   *
   * @throws IOException with the function's name and the message for its error number
   */
  public int callOrThrow(long... arguments) throws IOException {
    Result result = callWithErrno(arguments);
    if (result.intValue() < 0) {
      throw new IOException(name + ": " + describeError(result.errno()));
    }
    return result.intValue();
  }

  private long[] padded(long[] arguments) {
    Preconditions.checkArgument(
        arguments.length == arity, "%s arguments, not %s", arguments.length, arity);
    return Arrays.copyOf(arguments, MAX_ARITY);
  }

  /** The C library's message for an error number, decoded as the JDK decodes it. */
  public static String describeError(int errno) {
    MemorySegment text = memoryAt(libc("strerror", 1).call(errno));
    byte[] bytes = text.getString(0, ISO_8859_1).getBytes(ISO_8859_1);
    return new String(bytes, Charset.forName(System.getProperty("native.encoding"), UTF_8));
  }

  /** The memory at an address that a function has returned. Its bounds are not checked. */
  public static MemorySegment memoryAt(long address) {
    return MemorySegment.ofAddress(address).reinterpret(Long.MAX_VALUE);
  }

  /** Returns the address of a C function that runs the callback. The arena owns it. */
  public static long pointerTo(Callback callback, int arity, Arena arena) {
    try {
      MethodHandle target =
          MethodHandles.lookup()
              .findVirtual(Callback.class, "call", MethodType.methodType(void.class, long[].class))
              .bindTo(callback)
              .asCollector(long[].class, arity);
      return LINKER.upcallStub(target, FunctionDescriptor.ofVoid(longs(arity)), arena).address();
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
