package io.leasefs.common.checksum;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * A systematic Reed-Solomon code over GF(256), with the Cauchy matrix of ISA-L and HDFS. The matrix
 * is part of the stored format.
 */
public final class ReedSolomon {
  private static final int POLYNOMIAL = 0x11d;
  private static final long LOW_BITS = 0x0101010101010101L;

  /** The blocks of all inputs fit in the processor's first cache. */
  private static final int BLOCK_WORDS = 256;

  private static final int[] INVERSES = inverses();

  /** Works on every platform. */
  public static final Combiner JAVA = ReedSolomon::combine;

  /** Sets the first bytes of the output to the sum of the inputs, each multiplied by its factor. */
  public interface Combiner {
    /** The length must be a multiple of 8. */
    void combine(int[] factors, List<byte[]> inputs, byte[] output, int length);
  }

  private ReedSolomon() {}

  /**
   * Computes one member of a stripe from as many others as it has data members.
   *
   * @param known by position in the stripe, where data comes first; all of one length, which is a
   *     multiple of 8
   */
  public static byte[] compute(Map<Integer, byte[]> known, int wanted) {
    byte[] output = new byte[known.values().iterator().next().length];
    compute(known, wanted, output, output.length, JAVA);
    return output;
  }

  /**
   * Computes the first bytes of a member. All arrays need that length, rounded up to a multiple of
   * 8.
   */
  public static void compute(
      Map<Integer, byte[]> known, int wanted, byte[] output, int length, Combiner combiner) {
    int[] positions = known.keySet().stream().mapToInt(Integer::intValue).toArray();
    int padded = (length + Long.BYTES - 1) / Long.BYTES * Long.BYTES;
    combiner.combine(coefficients(positions, wanted), List.copyOf(known.values()), output, padded);
  }

  /** The factor of a data member in the member at a position. */
  private static int generator(int dataCount, int position, int data) {
    if (position < dataCount) {
      return position == data ? 1 : 0;
    }
    return INVERSES[position ^ data];
  }

  /** Expresses the wanted row of the generator by the known rows, with Gauss-Jordan elimination. */
  private static int[] coefficients(int[] known, int wanted) {
    int count = known.length;
    int[][] equations = new int[count][count + 1];
    for (int data = 0; data < count; data++) {
      for (int i = 0; i <= count; i++) {
        equations[data][i] = generator(count, i < count ? known[i] : wanted, data);
      }
    }
    for (int column = 0; column < count; column++) {
      eliminate(equations, column);
    }
    return Arrays.stream(equations).mapToInt(row -> row[count]).toArray();
  }

  private static void eliminate(int[][] equations, int column) {
    int found = column;
    while (equations[found][column] == 0) {
      found++;
    }
    int scale = INVERSES[equations[found][column]];
    int[] pivot = Arrays.stream(equations[found]).map(value -> multiply(value, scale)).toArray();
    equations[found] = equations[column];
    for (int[] row : equations) {
      int factor = row[column];
      Arrays.setAll(row, i -> row[i] ^ multiply(factor, pivot[i]));
    }
    equations[column] = pivot;
  }

  /**
   * Applies Horner's rule to the bits of the factors. Unlike table lookups, its loops can be
   * vectorized.
   */
  private static void combine(int[] factors, List<byte[]> inputs, byte[] output, int length) {
    List<LongBuffer> sources = inputs.stream().map(input -> words(input, length)).toList();
    LongBuffer target = words(output, length);
    long[] sum = new long[Math.min(BLOCK_WORDS, target.remaining())];
    long[][] blocks = new long[factors.length][sum.length];
    while (target.hasRemaining()) {
      int count = Math.min(sum.length, target.remaining());
      for (int i = 0; i < factors.length; i++) {
        sources.get(i).get(blocks[i], 0, count);
      }
      combineBlocks(factors, blocks, sum);
      target.put(sum, 0, count);
    }
  }

  private static void combineBlocks(int[] factors, long[][] blocks, long[] sum) {
    Arrays.fill(sum, 0);
    for (int bit = 0x80; bit > 0; bit >>= 1) {
      for (int i = 0; i < factors.length; i++) {
        if ((factors[i] & bit) != 0) {
          add(sum, blocks[i]);
        }
      }
      if (bit > 1) {
        doubleEachByte(sum);
      }
    }
  }

  private static void add(long[] sum, long[] block) {
    for (int i = 0; i < sum.length; i++) {
      sum[i] ^= block[i];
    }
  }

  private static void doubleEachByte(long[] words) {
    for (int i = 0; i < words.length; i++) {
      long carries = (words[i] >>> 7) & LOW_BITS;
      long reduction = ((carries << 8) - carries) & (LOW_BITS * (POLYNOMIAL & 0xff));
      words[i] = ((words[i] << 1) & ~LOW_BITS) ^ reduction;
    }
  }

  private static LongBuffer words(byte[] bytes, int length) {
    return ByteBuffer.wrap(bytes, 0, length).order(ByteOrder.nativeOrder()).asLongBuffer();
  }

  private static int multiply(int a, int b) {
    int product = 0;
    for (int bit = 7; bit >= 0; bit--) {
      product = (product << 1) ^ ((product >> 7) * POLYNOMIAL) ^ (((b >> bit) & 1) * a);
    }
    return product;
  }

  /** The powers of 2 are all the elements but 0, and so are those of its inverse. */
  private static int[] inverses() {
    int[] inverses = new int[256];
    int power = 1;
    int inverse = 1;
    for (int i = 0; i < 255; i++) {
      inverses[power] = inverse;
      power = multiply(power, 2);
      inverse = multiply(inverse, POLYNOMIAL >> 1);
    }
    return inverses;
  }
}
