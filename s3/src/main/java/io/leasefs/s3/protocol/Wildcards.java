package io.leasefs.s3.protocol;

import com.google.common.base.CharMatcher;

/** Matches patterns in which {@code *} is any text and {@code ?} is any one character. */
public final class Wildcards {
  private Wildcards() {}

  /** Takes at most the product of the two lengths in time, unlike a regular expression. */
  public static boolean matches(String pattern, String text) {
    int inPattern = 0;
    int inText = 0;
    int afterStar = -1;
    int resumeAt = 0;
    while (inText < text.length()) {
      int wanted = inPattern < pattern.length() ? pattern.codePointAt(inPattern) : -1;
      int found = text.codePointAt(inText);
      if (wanted == '*') {
        afterStar = ++inPattern;
        resumeAt = inText;
      } else if (wanted == '?' || wanted == found) {
        inPattern += Character.charCount(wanted);
        inText += Character.charCount(found);
      } else if (afterStar >= 0) {
        resumeAt = text.offsetByCodePoints(resumeAt, 1);
        inPattern = afterStar;
        inText = resumeAt;
      } else {
        return false;
      }
    }
    return CharMatcher.is('*').matchesAllOf(pattern.substring(inPattern));
  }
}
