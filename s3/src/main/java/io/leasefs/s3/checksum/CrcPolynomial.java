package io.leasefs.s3.checksum;

/**
 * The polynomial of a reflected CRC whose initial value and final mask are all ones.
 *
 * @param reflected the coefficients, with that of x^0 in the highest of the {@code width} bits
 */
record CrcPolynomial(long reflected, int width) {
  static final CrcPolynomial CRC32 = new CrcPolynomial(0xedb88320L, 32);
  static final CrcPolynomial CRC32C = new CrcPolynomial(0x82f63b78L, 32);
  static final CrcPolynomial CRC64NVME = new CrcPolynomial(0x9a6c9329ac4bc9b5L, 64);

  /** Returns the CRC of two concatenated messages: first * x^(8 * secondBytes) + second. */
  long combine(long first, long second, long secondBytes) {
    long shifted = first;
    long power = one() >>> 8;
    for (long rest = secondBytes; rest != 0; rest >>>= 1) {
      if ((rest & 1) != 0) {
        shifted = multiply(shifted, power);
      }
      power = multiply(power, power);
    }
    return shifted ^ second;
  }

  long timesX(long value) {
    return (value >>> 1) ^ (reflected & -(value & 1));
  }

  private long multiply(long left, long right) {
    long product = 0;
    long term = right;
    for (long bit = one(); bit != 0; bit >>>= 1) {
      if ((left & bit) != 0) {
        product ^= term;
      }
      term = timesX(term);
    }
    return product;
  }

  private long one() {
    return 1L << (width - 1);
  }
}
