package io.leasefs.s3.form;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.MultiPart;
import org.eclipse.jetty.io.Content;
import org.jspecify.annotations.Nullable;

/**
 * A multipart/form-data body that has been read up to its field {@code file}. The file is streamed,
 * and later fields are ignored.
 */
public final class UploadForm {
  /** The limit on what precedes the file, and on what is read after it. */
  private static final int MAX_FIELD_BYTES = 64 << 10;

  private static final int BUFFER_BYTES = 16 << 10;
  private static final Pattern BOUNDARY = Pattern.compile("[ -~]{1,70}");

  /**
   * A parameter of Content-Disposition. Browsers escape a quote as %22, and a backslash not at all.
   */
  private static final Pattern PARAMETER = Pattern.compile("; *(\\w+)=(?:\"([^\"]*)\"|([^;]*))");

  private enum Position {
    BEFORE_FILE,
    IN_FILE,
    AFTER_FILE
  }

  private final InputStream body;
  private final Parts parts = new Parts();
  private final MultiPart.Parser parser;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final SortedMap<String, String> fields = new TreeMap<>();

  /** Bytes of the file that have been parsed but not read. They may lie in {@link #buffer}. */
  private final Deque<ByteBuffer> content = new ArrayDeque<>();

  private Position position = Position.BEFORE_FILE;
  private String fileName = "";
  private long received;

  private UploadForm(String boundary, InputStream body) {
    this.body = body;
    this.parser = new MultiPart.Parser(boundary, parts);
    parser.setPartHeadersMaxLength(4096);
  }

  /** Reads the fields. Fails if the body is not a form with a file. */
  public static UploadForm read(String contentType, InputStream body) {
    UploadForm form = new UploadForm(boundaryOf(contentType), body);
    while (form.position == Position.BEFORE_FILE) {
      if (form.received > MAX_FIELD_BYTES) {
        throw S3Error.MAX_POST_PRE_DATA_LENGTH_EXCEEDED_ERROR.exception(
            "The fields before the file have at most " + MAX_FIELD_BYTES + " bytes.");
      }
      form.parseMore();
    }
    return form;
  }

  private static String boundaryOf(String contentType) {
    String boundary;
    try {
      boundary = MultiPart.extractBoundary(contentType);
    } catch (IllegalArgumentException badQuotes) {
      boundary = null;
    }
    if (!Ascii.toLowerCase(contentType).startsWith("multipart/form-data")
        || boundary == null
        || !BOUNDARY.matcher(boundary).matches()) {
      throw malformed("its Content-Type must be multipart/form-data with a boundary");
    }
    return boundary;
  }

  /** The fields before the file, by lower-case name. */
  public SortedMap<String, String> fields() {
    return Collections.unmodifiableSortedMap(fields);
  }

  /** The file's name, without the directories that some browsers send. */
  public String fileName() {
    return fileName.substring(CharMatcher.anyOf("/\\").lastIndexIn(fileName) + 1);
  }

  /** Returns the file. A read fails if the file is cut off, or has a size outside the range. */
  public InputStream file(long minBytes, long maxBytes) {
    return new InputStream() {
      private long length;

      @Override
      public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] bytes, int offset, int wanted) {
        int count = wanted == 0 ? 0 : readFile(bytes, offset, wanted);
        length += Math.max(0, count);
        if (length > maxBytes) {
          throw S3Error.ENTITY_TOO_LARGE.exception(
              "The form allows at most " + maxBytes + " bytes.");
        }
        if (count < 0 && length < minBytes) {
          throw S3Error.ENTITY_TOO_SMALL.exception(
              "The form requires at least " + minBytes + " bytes.");
        }
        return count;
      }
    };
  }

  private int readFile(byte[] bytes, int offset, int wanted) {
    while (content.isEmpty() && position == Position.IN_FILE) {
      parseMore();
    }
    ByteBuffer next = content.peek();
    if (next == null) {
      skipRest();
      return -1;
    }
    int count = Math.min(wanted, next.remaining());
    if (!next.get(bytes, offset, count).hasRemaining()) {
      content.remove();
    }
    return count;
  }

  /** Unread input would make the server reset the connection before the client has its answer. */
  private void skipRest() {
    long limit = received + MAX_FIELD_BYTES;
    int count = 0;
    while (count >= 0 && received < limit) {
      count = receive();
    }
  }

  private void parseMore() {
    int count = receive();
    parser.parse(
        count < 0
            ? Content.Chunk.EOF
            : Content.Chunk.from(ByteBuffer.wrap(buffer, 0, count), /* last= */ false));
    if (position != Position.AFTER_FILE && (count < 0 || parts.problem != null)) {
      throw malformed(Objects.requireNonNullElse(parts.problem, "it is incomplete"));
    }
  }

  private int receive() {
    try {
      int count = body.read(buffer);
      received += Math.max(0, count);
      return count;
    } catch (IOException e) {
      throw S3Error.INCOMPLETE_BODY.exception("The request ended before its body was complete.");
    }
  }

  private static S3Exception malformed(String why) {
    return S3Error.MALFORMED_POST_REQUEST.exception("The form is not valid: " + why + ".");
  }

  /** Records problems instead of throwing, because the parser swallows a listener's exceptions. */
  private final class Parts implements MultiPart.Parser.Listener {
    private final ByteArrayOutputStream value = new ByteArrayOutputStream();
    private final Map<String, String> disposition = new HashMap<>();
    private @Nullable String problem;

    @Override
    public void onPartBegin() {
      disposition.clear();
      value.reset();
    }

    @Override
    public void onPartHeader(String header, String text) {
      if (Ascii.equalsIgnoreCase(header, "content-disposition")) {
        for (Matcher found = PARAMETER.matcher(text); found.find(); ) {
          disposition.put(
              Ascii.toLowerCase(found.group(1)),
              Objects.requireNonNullElse(found.group(2), found.group(3)));
        }
      }
    }

    @Override
    public void onPartHeaders() {
      if (position == Position.BEFORE_FILE && problem == null && name().equals("file")) {
        position = Position.IN_FILE;
        fileName = disposition.getOrDefault("filename", "");
      }
    }

    @Override
    public void onPartContent(Content.Chunk chunk) {
      ByteBuffer bytes = chunk.getByteBuffer().slice();
      if (position == Position.IN_FILE && bytes.hasRemaining()) {
        content.add(bytes);
      }
      while (position == Position.BEFORE_FILE && bytes.hasRemaining()) {
        value.write(bytes.get());
      }
    }

    @Override
    public void onPartEnd() {
      if (position != Position.BEFORE_FILE) {
        position = Position.AFTER_FILE;
      } else if (name().isEmpty() || fields.put(name(), value.toString(UTF_8)) != null) {
        problem = "a field has no name, or the name of another";
      }
    }

    @Override
    public void onComplete() {
      problem = Objects.requireNonNullElse(problem, "it has no field 'file'");
    }

    @Override
    public void onFailure(Throwable failure) {
      problem = Objects.requireNonNullElse(problem, "it is not complete multipart/form-data");
    }

    private String name() {
      return Ascii.toLowerCase(disposition.getOrDefault("name", ""));
    }
  }
}
