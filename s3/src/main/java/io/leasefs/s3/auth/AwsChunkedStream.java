package io.leasefs.s3.auth;

import com.google.common.base.CharMatcher;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decodes an aws-chunked body without buffering its chunks. A chunk's signature is therefore
 * checked after its bytes have been returned, and nothing may be published before the end.
 *
 * <pre>
 * body    = *(header data CRLF) header *trailer CRLF     ; the last header has size 0
 * header  = hex-size [";chunk-signature=" signature] CRLF
 * trailer = name ":" value CRLF
 * </pre>
 */
final class AwsChunkedStream extends InputStream {
  private static final Pattern HEADER =
      Pattern.compile("([0-9a-fA-F]{1,15})(?:;chunk-signature=(\\w*))?");
  private static final int MAX_LINE_BYTES = 256;
  private static final int MAX_TRAILER_LINES = 8;

  private final InputStream source;
  private final @Nullable ChunkSignatures signatures;
  private final SortedMap<String, String> trailers = new TreeMap<>();
  private long remaining;
  private String signature = "";
  private boolean ended;

  AwsChunkedStream(InputStream source, @Nullable ChunkSignatures signatures) {
    this.source = source;
    this.signatures = signatures;
  }

  Map<String, String> trailers() {
    return Collections.unmodifiableMap(trailers);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (remaining == 0 && !ended) {
      beginChunk();
    }
    if (ended) {
      return -1;
    }
    int count = source.read(bytes, offset, (int) Math.min(length, remaining));
    if (count < 0) {
      throw malformed("it ends inside a chunk");
    }
    if (signatures != null) {
      signatures.update(bytes, offset, count);
    }
    remaining -= count;
    if (remaining == 0) {
      if (!"".equals(readLine())) {
        throw malformed("a chunk does not end at its declared size");
      }
      verifyChunk();
    }
    return count;
  }

  private void beginChunk() throws IOException {
    Matcher header = HEADER.matcher(Objects.requireNonNullElse(readLine(), ""));
    if (!header.matches()) {
      throw malformed("a chunk header is missing or invalid");
    }
    remaining = Long.parseLong(header.group(1), 16);
    signature = Objects.requireNonNullElse(header.group(2), "");
    if (remaining == 0) {
      verifyChunk();
      readTrailers();
      ended = true;
    }
  }

  private void verifyChunk() {
    if (signatures != null) {
      signatures.verifyChunk(signature);
    }
  }

  /** Reads to the end of the body, because clients differ in where they put empty lines. */
  private void readTrailers() throws IOException {
    int lines = 0;
    for (String line = readLine(); line != null; line = readLine()) {
      int colon = line.indexOf(':');
      if (++lines > MAX_TRAILER_LINES || (colon < 0 && !line.isEmpty())) {
        throw malformed("its trailer is invalid");
      }
      if (colon >= 0) {
        trailers.put(
            line.substring(0, colon).toLowerCase(Locale.ROOT), line.substring(colon + 1).strip());
      }
    }
    String trailerSignature =
        Objects.requireNonNullElse(trailers.remove("x-amz-trailer-signature"), "");
    if (signatures != null && !trailers.isEmpty()) {
      signatures.verifyTrailers(trailers, trailerSignature);
    }
  }

  /** Returns null at the end of the body. */
  private @Nullable String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = source.read(); next != '\n'; next = source.read()) {
      if (next < 0 && line.isEmpty()) {
        return null;
      }
      if (next < 0 || line.length() == MAX_LINE_BYTES) {
        throw malformed("a line has no end");
      }
      line.append((char) next);
    }
    return CharMatcher.is('\r').trimTrailingFrom(line);
  }

  private static S3Exception malformed(String why) {
    return S3Error.INCOMPLETE_BODY.exception("The aws-chunked body is not valid: " + why + ".");
  }
}
