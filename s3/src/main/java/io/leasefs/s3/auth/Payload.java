package io.leasefs.s3.auth;

import com.google.common.primitives.Longs;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import java.io.InputStream;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The decoded body of a request. It is authentic only once it has been read to its end and, if
 * there is a {@code sha256}, compared with that.
 *
 * @param length the declared number of decoded bytes
 * @param sha256 the signed hash of the content, in lower-case hexadecimal
 * @param trailers filled when the end is reached
 */
public record Payload(
    InputStream content,
    OptionalLong length,
    Optional<String> sha256,
    Map<String, String> trailers) {
  private static final Pattern SHA256 = Pattern.compile("[0-9a-fA-F]{64}");

  public static Payload unsigned(S3Request request) {
    return plain(request, Optional.empty());
  }

  /** Selects the form that x-amz-content-sha256 names. */
  static Payload of(S3Request request, String form, SignatureV4 signer, String requestSignature) {
    return switch (form) {
      case SignatureV4.UNSIGNED_PAYLOAD -> unsigned(request);
      case "STREAMING-UNSIGNED-PAYLOAD-TRAILER" -> chunked(request, null);
      case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" ->
          chunked(request, new ChunkSignatures(signer, requestSignature));
      default -> {
        if (!SHA256.matcher(form).matches()) {
          throw S3Error.INVALID_ARGUMENT.exception(
              "x-amz-content-sha256 must be a SHA-256 hash, UNSIGNED-PAYLOAD or a streaming form, not '"
                  + form
                  + "'.");
        }
        yield plain(request, Optional.of(form.toLowerCase(Locale.ROOT)));
      }
    };
  }

  private static Payload plain(S3Request request, Optional<String> sha256) {
    return new Payload(request.body(), length(request, "content-length"), sha256, Map.of());
  }

  private static Payload chunked(S3Request request, @Nullable ChunkSignatures signatures) {
    AwsChunkedStream content = new AwsChunkedStream(request.body(), signatures);
    return new Payload(
        content,
        length(request, "x-amz-decoded-content-length"),
        Optional.empty(),
        content.trailers());
  }

  private static OptionalLong length(S3Request request, String header) {
    Optional<String> text = request.header(header);
    if (text.isEmpty()) {
      return OptionalLong.empty();
    }
    Long length = Longs.tryParse(text.get());
    if (length == null || length < 0) {
      throw S3Error.INVALID_ARGUMENT.exception(header + " must be a non-negative integer.");
    }
    return OptionalLong.of(length);
  }
}
