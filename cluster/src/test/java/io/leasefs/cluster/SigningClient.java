package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.s3.AccessKey;
import io.leasefs.s3.RequestSigner;
import io.leasefs.s3.auth.SignatureV4;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;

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
    return send(method, path, query, Map.of(), body, status);
  }

  public HttpResponse<String> sendIfMatch(String method, String path, String etag, int status)
      throws IOException, InterruptedException {
    return send(method, path, Map.of(), Map.of("if-match", etag), "", status);
  }

  private HttpResponse<String> send(
      String method,
      String path,
      Map<String, String> query,
      Map<String, String> headers,
      String body,
      int status)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(endpoint.resolve(path + "?" + SignatureV4.canonicalQuery(query)))
            .version(HttpClient.Version.HTTP_1_1)
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    new RequestSigner(key, endpoint.getAuthority())
        .sign(method, path, query, headers)
        .forEach(request::header);
    try (HttpClient http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build()) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString(UTF_8));
      assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
      return response;
    }
  }
}
