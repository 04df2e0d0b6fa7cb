package io.leasefs.cli.output;

import io.leasefs.common.json.JsonText;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.text.Printable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Standard output in the format that the user asked for. */
public final class Output {
  private final OutputStream out;
  private final OutputFormat format;
  private final boolean terminal;

  public Output(OutputStream out, OutputFormat format, boolean terminal) {
    this.out = out;
    this.format = format;

    this.terminal = terminal;
  }

  /** An output that collects text, and so is no terminal. */
  public static Output toBuffer(ByteArrayOutputStream buffer, OutputFormat format) {
    return new Output(buffer, format, /* terminal= */ false);
  }

  public OutputFormat format() {
    return format;
  }

  /** Returns this output with the additional table columns enabled. */
  public Output wide() {
    return new Output(out, format == OutputFormat.TABLE ? OutputFormat.WIDE : format, terminal);
  }

  public Output names() {
    return new Output(out, isJson() ? format : OutputFormat.NAME, terminal);
  }

  /** Whether the format is JSON or JSON Lines. */
  public boolean isJson() {
    return format == OutputFormat.JSON || format == OutputFormat.JSONL;
  }

  /** Whether the format is one for people. */
  public boolean isTable() {
    return format == OutputFormat.TABLE || format == OutputFormat.WIDE;
  }

  public void line(String text) {
    bytes((text + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /** A name on a line: exact for a program, with control characters escaped for a terminal. */
  public void name(String name) {
    line(terminal ? Printable.of(name) : name);
  }

  public void bytes(byte[] bytes) {
    try {
      out.write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The underlying stream, for file contents. */
  public OutputStream stream() {
    return out;
  }

  /** Prints one event of a live stream. */
  public void event(Map<String, Object> object, String text) {
    line(isJson() ? JsonText.line(object) : text);
    flush();
  }

  /** Prints a command's single result. */
  public void answer(Map<String, Object> object, String text) {
    switch (format) {
      case JSON -> line(JsonText.pretty(object));
      case JSONL -> line(JsonText.line(object));
      case TABLE, WIDE, NAME -> {
        if (!text.isEmpty()) {
          line(text);
        }
      }
    }
  }

  /** Prints a result that has only a JSON form; see {@link Json#object} for the arguments. */
  public void jsonAnswer(@Nullable Object... keysAndValues) {
    answer(Json.object(keysAndValues), "");
  }

  /** Prints the status of a file that a command has changed, if the format is JSON. */
  public void changed(FileStatus file) {
    answer(FileRows.json(file), "");
  }

  /** Starts a listing; see {@link Listing} for the header prefixes. */
  public Listing listing(String... headers) {
    return new Listing(this, List.of(headers));
  }

  public void flush() {
    try {
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
