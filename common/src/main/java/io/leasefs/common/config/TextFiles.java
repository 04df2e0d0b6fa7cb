package io.leasefs.common.config;

import com.google.common.base.CharMatcher;
import com.google.common.io.CharStreams;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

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
    try (InputStream in = Files.newInputStream(file)) {
      return read(in);
    }
  }

  /** Like {@link #read(Path)}, for a stream, which stays open. */
  public static String read(InputStream in) throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw new IOException("it is larger than 1 MiB");
    }
    YamlUnicodeReader reader = new YamlUnicodeReader(new ByteArrayInputStream(bytes));
    try {
      return CharStreams.toString(reader);
    } catch (CharacterCodingException e) {
      String replaced = new String(bytes, reader.getEncoding());
      throw new MalformedTextException(lineAt(replaced, replaced.indexOf(0xFFFD)));
    }
  }

  /** The line of the character at this index, counted from 1. */
  static int lineAt(String text, int index) {
    return 1 + CharMatcher.is('\n').countIn(text.substring(0, Math.max(0, index)));
  }
}
