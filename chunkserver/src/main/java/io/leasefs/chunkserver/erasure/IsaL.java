package io.leasefs.chunkserver.erasure;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import com.google.common.primitives.Bytes;
import io.leasefs.common.checksum.ReedSolomon;
import io.leasefs.server.linux.NativeFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The arithmetic of erasure coding in ISA-L, which has vector code for x86 and Arm. Thread-safe.
 */
final class IsaL implements ReedSolomon.Combiner {
  private static final Logger logger = LoggerFactory.getLogger(IsaL.class);
  private static final int FACTORS = 256;
  private static final long TABLE_BYTES = 32;

  /** The library's lower limit. */
  private static final int MIN_BYTES = 64;

  /** ISA-L if it is installed and works, or else the Java code. */
  static final ReedSolomon.Combiner OR_JAVA = choose();

  private final MethodHandle multiplyAdd;
  private final MemorySegment tables = Arena.ofAuto().allocate(FACTORS * TABLE_BYTES, TABLE_BYTES);

  IsaL(SymbolLookup library) {
    multiplyAdd =
        NativeFunction.link(
                FunctionDescriptor.ofVoid(JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, ADDRESS),
                Linker.Option.critical(/* allowHeapAccess= */ true))
            .bindTo(library.findOrThrow("gf_vect_mad"));
    NativeFunction createTable = new NativeFunction(library, "gf_vect_mul_init", 2);
    for (int factor = 0; factor < FACTORS; factor++) {
      createTable.call(factor, table(factor).address());
    }
  }

  static Optional<SymbolLookup> findLibrary() {
    return NativeFunction.findLibrary("libisal.so.2");
  }

  private static ReedSolomon.Combiner choose() {
    Optional<ReedSolomon.Combiner> found =
        findLibrary().<ReedSolomon.Combiner>map(IsaL::new).filter(IsaL::agreesWithJava);
    logger.info("erasure coder chosen name={}", found.isPresent() ? "ISA-L" : "Java");
    return found.orElse(ReedSolomon.JAVA);
  }

  /** Compares all products, because the library chooses its code and tables by the processor. */
  static boolean agreesWithJava(ReedSolomon.Combiner other) {
    byte[] input = Bytes.toArray(IntStream.range(0, FACTORS).boxed().toList());
    byte[] expected = new byte[FACTORS];
    byte[] found = new byte[FACTORS];
    for (int factor = 0; factor < FACTORS && Arrays.equals(expected, found); factor++) {
      ReedSolomon.JAVA.combine(new int[] {factor}, List.of(input), expected, FACTORS);
      other.combine(new int[] {factor}, List.of(input), found, FACTORS);
    }
    return Arrays.equals(expected, found);
  }

  @Override
  public void combine(int[] factors, List<byte[]> inputs, byte[] output, int length) {
    if (length < MIN_BYTES) {
      ReedSolomon.JAVA.combine(factors, inputs, output, length);
      return;
    }
    // Slicing checks the bounds, which the library does not.
    MemorySegment sum = MemorySegment.ofArray(output).asSlice(0, length).fill((byte) 0);
    for (int i = 0; i < factors.length; i++) {
      MemorySegment input = MemorySegment.ofArray(inputs.get(i)).asSlice(0, length);
      try {
        multiplyAdd.invokeExact(length, 1, 0, table(factors[i]), input, sum);
      } catch (Throwable e) {
        throw new LinkageError("cannot call gf_vect_mad", e);
      }
    }
  }

  private MemorySegment table(int factor) {
    return tables.asSlice(factor * TABLE_BYTES, TABLE_BYTES);
  }
}
