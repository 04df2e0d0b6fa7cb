package io.leasefs.s3.store;

/** The order of S3 keys and of file names: by UTF-8 bytes, which is by code points. */
final class KeyOrder {
  private KeyOrder() {}

  static int compare(String left, String right) {
    int common = Math.min(left.length(), right.length());
    for (int i = 0; i < common; i++) {
      if (left.charAt(i) != right.charAt(i)) {
        return Integer.compare(left.codePointAt(i), right.codePointAt(i));
      }
    }
    return Integer.compare(left.length(), right.length());
  }
}
