package io.leasefs.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.s3.auth.SignatureV4;
import io.leasefs.s3.protocol.Timestamps;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Instant;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** A request that is signed as it stands and sent over a socket, so that it can be invalid. */
final class RawRequest {
  private final String method;
  private final String path;
  private final Map<String, String> query;
  private final SortedMap<String, String> headers = new TreeMap<>();
  private Instant time = Instant.now();
  private String unsignedHeaders = "";

  RawRequest(String method, String path, Map<String, String> query) {
    this.method = method;
    this.path = path;
    this.query = query;
    headers.put("host", TestGateways.gateway.endpoint().getAuthority());
    headers.put("x-amz-content-sha256", SignatureV4.UNSIGNED_PAYLOAD);
  }

  static RawRequest put(String path) {
    return new RawRequest("PUT", path, Map.of());
  }

  RawRequest header(String name, Object value) {
    headers.put(name, value.toString());
    return this;
  }

  RawRequest unsignedHeader(String name, String value) {
    unsignedHeaders += name + ": " + value + "\r\n";
    return this;
  }

  RawRequest signedAt(Instant signed) {
    time = signed;
    return this;
  }

  /** Returns the response. The body may be shorter than a declared Content-Length. */
  String send(String body) throws IOException {
    headers.putIfAbsent("content-length", Integer.toString(body.length()));
    headers.put("x-amz-date", Timestamps.signature(time));
    SignatureV4 signer = new SignatureV4(TestGateways.KEY.secret(), time, "us-east-1");
    StringBuilder text =
        new StringBuilder(
            method + " " + path + "?" + SignatureV4.canonicalQuery(query) + " HTTP/1.1\r\n");
    headers.forEach((name, value) -> text.append(name).append(": ").append(value).append("\r\n"));
    text.append(unsignedHeaders)
        .append(
            String.format(
                "Authorization: %s Credential=%s/%s, SignedHeaders=%s, Signature=%s\r\n\r\n",
                SignatureV4.ALGORITHM,
                TestGateways.KEY.id(),
                signer.scope(),
                String.join(";", headers.keySet()),
                signer.signRequest(
                    method, path, query, headers, headers.get("x-amz-content-sha256"))));
    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), TestGateways.gateway.endpoint().getPort())) {
      socket.getOutputStream().write((text + body).getBytes(ISO_8859_1));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }
}
