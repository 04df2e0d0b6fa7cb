package io.leasefs.common.model;

/** The order of file names and of S3 keys: by UTF-8 bytes, which is by code points. */
public final class NameOrder {
  private NameOrder() {}

  public static int compare(String left, String right) {
    int common = Math.min(left.length(), right.length());
    for (int i = 0; i < common; i++) {
      if (left.charAt(i) != right.charAt(i)) {
        return Integer.compare(left.codePointAt(i), right.codePointAt(i));
      }
    }
    return Integer.compare(left.length(), right.length());
  }
}
