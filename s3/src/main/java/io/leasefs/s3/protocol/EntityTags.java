package io.leasefs.s3.protocol;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;

/** Compares ETags, which clients send with or without their quotes. */
public final class EntityTags {
  private EntityTags() {}

  public static String quote(String tag) {
    return '"' + tag + '"';
  }

  public static String unquote(String tag) {
    return CharMatcher.anyOf("\" ").trimFrom(tag);
  }

  /** Whether an If-Match or If-None-Match header lists this unquoted tag or is {@code *}. */
  public static boolean matches(String header, String tag) {
    return Splitter.on(',')
        .splitToStream(header)
        .map(EntityTags::unquote)
        .anyMatch(listed -> listed.equals("*") || listed.equals(tag));
  }
}
