package io.leasefs.tools.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.RequestSigner;
import io.leasefs.s3.auth.SignatureV4;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.Map;

/** A minimal S3 client that streams unsigned payloads. Thread-safe. */
final class BenchClient {
  private static final int BUFFER_BYTES = 256 << 10;

  private final URI endpoint;
  private final RequestSigner signer;

  BenchClient(URI endpoint, AccessKey key) {
    this.endpoint = endpoint;
    this.signer = new RequestSigner(key, endpoint.getAuthority());
  }

  /** Sends {@code length} bytes that repeat a block. */
  void put(String path, byte[] block, long length) throws IOException {
    HttpURLConnection request = open("PUT", path, Map.of());
    request.setDoOutput(true);
    request.setFixedLengthStreamingMode(length);
    try (OutputStream body = request.getOutputStream()) {
      for (long left = length; left > 0; left -= block.length) {
        body.write(block, 0, (int) Math.min(left, block.length));
      }
    }
    response(request).close();
  }

  /** Reads an object, and fails unless it has the expected length. */
  void get(String path, long length) throws IOException {
    long received = 0;
    try (InputStream body = response(open("GET", path, Map.of()))) {
      byte[] buffer = new byte[Math.clamp(length, 1, BUFFER_BYTES)];
      for (int count = body.read(buffer); count >= 0; count = body.read(buffer)) {
        received += count;
      }
    }
    if (received != length) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT, path + ": received " + received + " bytes instead of " + length);
    }
  }

  /** Reads one page of keys, and fails if it is empty. */
  void list(String bucket, String after) throws IOException {
    try (InputStream body =
        response(open("GET", bucket, Map.of("list-type", "2", "start-after", after)))) {
      if (!new String(body.readAllBytes(), UTF_8).contains("<Key>")) {
        throw new LeaseFsException(ErrorCode.INTERNAL, bucket + ": lists no key after " + after);
      }
    }
  }

  void delete(String path) throws IOException {
    response(open("DELETE", path, Map.of())).close();
  }

  private HttpURLConnection open(String method, String path, Map<String, String> query)
      throws IOException {
    URI uri =
        endpoint.resolve(path + (query.isEmpty() ? "" : "?" + SignatureV4.canonicalQuery(query)));
    HttpURLConnection request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    request.setRequestMethod(method);
    request.setInstanceFollowRedirects(false);
    request.setConnectTimeout(10_000);
    request.setReadTimeout(120_000);
    signer.sign(method, path, query, Map.of()).forEach(request::setRequestProperty);
    return request;
  }

  private static InputStream response(HttpURLConnection request) throws IOException {
    int status = request.getResponseCode();
    if (status / 100 != 2) {
      throw new LeaseFsException(
          status == 403 ? ErrorCode.PERMISSION : ErrorCode.INTERNAL,
          request.getRequestMethod() + " " + request.getURL() + ": HTTP status " + status);
    }
    return request.getInputStream();
  }
}
