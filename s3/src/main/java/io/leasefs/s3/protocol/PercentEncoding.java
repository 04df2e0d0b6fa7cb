package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.HexFormat;

/** Percent-encodes UTF-8 text as Signature Version 4 requires, and decodes it strictly. */
public final class PercentEncoding {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private PercentEncoding() {}

  /** Encodes everything except the unreserved characters of RFC 3986. */
  public static String encode(String text) {
    return encode(text, "-._~");
  }

  /** Like {@link #encode(String)}, but keeps slashes. */
  public static String encodePath(String text) {
    return encode(text, "-._~/");
  }

  private static String encode(String text, String kept) {
    StringBuilder encoded = new StringBuilder(text.length());
    for (byte next : text.getBytes(UTF_8)) {
      if (next > 0 && (Character.isLetterOrDigit(next) || kept.indexOf(next) >= 0)) {
        encoded.append((char) next);
      } else {
        HEX.toHexDigits(encoded.append('%'), next);
      }
    }
    return encoded.toString();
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
    ByteBuffer source = ByteBuffer.wrap(text.getBytes(UTF_8));
    ByteBuffer decoded = ByteBuffer.allocate(source.remaining());
    try {
      while (source.hasRemaining()) {
        byte next = source.get();
        decoded.put(next == '%' ? (byte) (digit(source) << 4 | digit(source)) : next);
      }
      return UTF_8.newDecoder().decode(decoded.flip()).toString();
    } catch (CharacterCodingException | NumberFormatException e) {
      throw invalid();
    }
  }

  private static S3Exception invalid() {
    return S3Error.INVALID_URI.exception("Couldn't parse the specified URI.");
  }

  private static int digit(ByteBuffer source) {
    return HexFormat.fromHexDigit(source.hasRemaining() ? source.get() : 0);
  }

  /** Returns the start of a user's text in ASCII, for an error message. */
  public static String printable(String text) {
    return encode(Ascii.truncate(text, 200, "..."), " !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~");
  }
}
