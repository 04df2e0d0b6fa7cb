package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.primitives.Ints;
import java.io.InputStream;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request whose body has not been read.
 *
 * @param rawPath the path as it was sent
 * @param query the decoded parameters
 * @param headers by lower-case name; each character of a value is one byte
 * @param hostBucket the bucket named by the Host header; empty for a path-style request
 */
public record S3Request(
    String method,
    String rawPath,
    SortedMap<String, String> query,
    SortedMap<String, String> headers,
    String hostBucket,
    InputStream body) {
  public static final String AMZ = "x-amz-";

  /** The only parameter that a request may repeat, as MinIO's clients do. */
  public static final String REPEATABLE = "events";

  /** Stands between the values of {@link #REPEATABLE}. */
  public static final String VALUE_SEPARATOR = "\0";

  /** Fails with InvalidArgument if a parameter is repeated, since its meaning would be unclear. */
  public static SortedMap<String, String> parseQuery(@Nullable String raw) {
    return parseQuery(raw, Set.of());
  }

  /** Likewise, but joins the values of some parameters. */
  public static SortedMap<String, String> parseQuery(@Nullable String raw, Set<String> repeatable) {
    SortedMap<String, String> query = new TreeMap<>();
    for (String pair :
        Splitter.on('&').omitEmptyStrings().split(raw == null ? "" : raw.replace('+', ' '))) {
      int equals = pair.indexOf('=');
      String name = PercentEncoding.decode(equals < 0 ? pair : pair.substring(0, equals));
      String value = equals < 0 ? "" : PercentEncoding.decode(pair.substring(equals + 1));
      if (repeatable.contains(name)) {
        query.merge(name, value, (earlier, next) -> earlier + VALUE_SEPARATOR + next);
      } else if (query.put(name, value) != null) {
        throw S3Error.INVALID_ARGUMENT.exception("The query parameter '" + name + "' is repeated.");
      }
    }
    return query;
  }

  /** Returns a copy in which x-amz- parameters are headers, as presigned URLs intend. */
  public S3Request withQueryHeaders() {
    SortedMap<String, String> merged = new TreeMap<>(headers);
    query.forEach((name, value) -> {
      String lower = name.toLowerCase(Locale.ROOT);
      if (lower.startsWith(AMZ)) {
        if (!lower.matches("[\\w.-]+")) {
          throw S3Error.INVALID_ARGUMENT.exception("'" + name + "' is not a valid header name.");
        }
        merged.putIfAbsent(lower, headerValue(name, value));
      }
    });
    return new S3Request(method, rawPath, query, merged, hostBucket, body);
  }

  /** Converts a parameter to a header value. Fails if it has a control character. */
  public static String headerValue(String name, String value) {
    if (value.chars().anyMatch(c -> c < ' ' || c == 0x7f)) {
      throw S3Error.INVALID_ARGUMENT.exception("'" + name + "' contains a control character.");
    }
    return new String(value.getBytes(UTF_8), ISO_8859_1);
  }

  /** The bucket; empty for a request to the service. */
  public String bucket() {
    int slash = rawPath.indexOf('/', 1);
    return hostBucket.isEmpty()
        ? PercentEncoding.decode(rawPath.substring(1, slash < 0 ? rawPath.length() : slash))
        : hostBucket;
  }

  /** The key; empty for a request to a bucket or the service. */
  public String key() {
    int slash = hostBucket.isEmpty() ? rawPath.indexOf('/', 1) : 0;
    return slash < 0 ? "" : PercentEncoding.decode(rawPath.substring(slash + 1));
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /** The headers whose names begin with a prefix. */
  public SortedMap<String, String> headersUnder(String prefix) {
    return headers.subMap(prefix, prefix + Character.MAX_VALUE);
  }

  public Optional<String> parameter(String name) {
    return Optional.ofNullable(query.get(name));
  }

  /** The value of a parameter, or the empty string. */
  public String text(String name) {
    return query.getOrDefault(name, "");
  }

  /** A non-negative parameter. Fails with InvalidArgument if it is anything else. */
  public int number(String name, int absent) {
    String text = text(name);
    return text.isEmpty() ? absent : nonNegative(name, text);
  }

  /** Parses the value of a parameter or header. */
  public static int nonNegative(String name, String text) {
    Integer value = Ints.tryParse(text);
    if (value == null || value < 0) {
      throw S3Error.INVALID_ARGUMENT.exception(
          name + " must be a non-negative integer, not '" + text + "'.");
    }
    return value;
  }
}
