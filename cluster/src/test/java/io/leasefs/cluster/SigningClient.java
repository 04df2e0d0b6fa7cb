package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.s3.AccessKey;
import io.leasefs.s3.auth.SignatureV4;
import io.leasefs.s3.protocol.Timestamps;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Sends signed requests to an S3 gateway, and checks the status of each answer. */
public record SigningClient(URI endpoint, AccessKey key) {
  public HttpResponse<String> get(String path, Map<String, String> query)
      throws IOException, InterruptedException {
    return send("GET", path, query, "");
  }

  public HttpResponse<String> send(
      String method, String path, Map<String, String> query, String body)
      throws IOException, InterruptedException {
    return send(method, path, query, body, method.equals("DELETE") ? 204 : 200);
  }

  public HttpResponse<String> send(
      String method, String path, Map<String, String> query, String body, int status)
      throws IOException, InterruptedException {
    Instant now = Instant.now();
    SortedMap<String, String> headers = new TreeMap<>();
    headers.put("host", endpoint.getAuthority());
    headers.put("x-amz-content-sha256", SignatureV4.UNSIGNED_PAYLOAD);
    headers.put("x-amz-date", Timestamps.signature(now));
    SignatureV4 signer = new SignatureV4(key.secret(), now, "us-east-1");
    HttpRequest.Builder request =
        HttpRequest.newBuilder(endpoint.resolve(path + "?" + SignatureV4.canonicalQuery(query)))
            .version(HttpClient.Version.HTTP_1_1)
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    headers.tailMap("x-amz-").forEach(request::header);
    request.header(
        "Authorization",
        String.format(
            "%s Credential=%s/%s, SignedHeaders=%s, Signature=%s",
            SignatureV4.ALGORITHM,
            key.id(),
            signer.scope(),
            String.join(";", headers.keySet()),
            signer.signRequest(method, path, query, headers, SignatureV4.UNSIGNED_PAYLOAD)));
    try (HttpClient http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build()) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString(UTF_8));
      assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
      return response;
    }
  }
}
