package io.leasefs.common.config;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads the text files that users write, of at most 1 MiB. A file is in UTF-8, or in UTF-16 if it
 * begins with that byte order mark, as the output of Windows PowerShell does. The result has no
 * byte order mark.
 */
public final class TextFiles {
  private static final int MAX_BYTES = 1 << 20;

  /** A file contains bytes that are not valid in its encoding. */
  public static final class MalformedTextException extends IOException {
    private final int line;

    private MalformedTextException(int line) {
      super("line " + line + " is not UTF-8 text");
      this.line = line;
    }

    /** The first line with such bytes, counted from 1. */
    public int line() {
      return line;
    }
  }

  private TextFiles() {}

  /**
   * Returns the text of a file.
   *
   * @throws MalformedTextException if it is in another encoding
   */
  public static String read(Path file) throws IOException {
    return read(file, CodingErrorAction.REPORT);
  }

  /** Like {@link #read(Path)}, for a stream, which stays open. */
  public static String read(InputStream in) throws IOException {
    return decode(in, CodingErrorAction.REPORT);
  }

  /** Like {@link #read(Path)}, but replaces invalid bytes, for formats that use only ASCII. */
  public static String readLeniently(Path file) throws IOException {
    return read(file, CodingErrorAction.REPLACE);
  }

  private static String read(Path file, CodingErrorAction onMalformed) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return decode(in, onMalformed);
    }
  }

  private static String decode(InputStream in, CodingErrorAction onMalformed) throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw new IOException("it is larger than 1 MiB");
    }
    CharBuffer decoded = CharBuffer.allocate(bytes.length);
    boolean malformed =
        charset(bytes)
            .newDecoder()
            .onMalformedInput(onMalformed)
            .decode(ByteBuffer.wrap(bytes), decoded, true)
            .isError();
    String text = decoded.flip().toString();
    if (malformed) {
      throw new MalformedTextException(1 + CharMatcher.is('\n').countIn(text));
    }
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  private static Charset charset(byte[] bytes) {
    char first = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    return first == 0xFEFF || first == 0xFFFE ? UTF_16 : UTF_8;
  }
}
