package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.escape.Escaper;
import com.google.common.net.PercentEscaper;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;

/** Percent-encodes UTF-8 text as Signature Version 4 requires, and decodes it strictly. */
public final class PercentEncoding {
  private static final Escaper COMPONENT = new PercentEscaper("-._~", /* plusForSpace= */ false);
  private static final Escaper PATH = new PercentEscaper("-._~/", /* plusForSpace= */ false);
  private static final Escaper PRINTABLE =
      new PercentEscaper(" !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~", /* plusForSpace= */ false);

  private PercentEncoding() {}

  /** Encodes everything except the unreserved characters of RFC 3986. */
  public static String encode(String text) {
    return COMPONENT.escape(text);
  }

  /** Like {@link #encode(String)}, but keeps slashes. */
  public static String encodePath(String text) {
    return PATH.escape(text);
  }

  /** Fails with InvalidURI on an incomplete escape or invalid UTF-8. A plus sign stays. */
  public static String decode(String text) {
    // Unescaped bytes that are not UTF-8 arrive as U+FFFD, so different keys would collide.
    if (text.indexOf(0xfffd) >= 0) {
      throw invalid();
    }
    if (text.indexOf('%') < 0) {
      return text;
    }
    // URLDecoder would replace invalid UTF-8, so it gets and returns one character for each byte.
    String escaped = new String(text.replace("+", "%2B").getBytes(UTF_8), ISO_8859_1);
    try {
      byte[] bytes = URLDecoder.decode(escaped, ISO_8859_1).getBytes(ISO_8859_1);
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException | IllegalArgumentException e) {
      throw invalid();
    }
  }

  private static S3Exception invalid() {
    return S3Error.INVALID_URI.exception("Couldn't parse the specified URI.");
  }

  /** Returns the start of a user's text in ASCII, for an error message. */
  public static String printable(String text) {
    // The escaper refuses half of a surrogate pair, which the cut may leave. This makes it a '?'.
    return PRINTABLE.escape(new String(Ascii.truncate(text, 200, "...").getBytes(UTF_8), UTF_8));
  }
}
