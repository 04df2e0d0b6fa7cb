package io.leasefs.tools.torture;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.RequestSigner;
import io.leasefs.s3.auth.SignatureV4;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.protocol.XmlWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The S3 gateway, as the workloads use it. It never repeats a change. Thread-safe. */
final class S3Interface implements FileView {
  /** So small that most listings have several pages. */
  private static final int PAGE_KEYS = 2;

  private final Frontend gateway;
  private final AccessKey key;
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .build();

  S3Interface(Frontend gateway, AccessKey key) {
    this.gateway = gateway;
    this.key = key;
  }

  @Override
  public String name() {
    return gateway.name();
  }

  @Override
  public boolean isServing() {
    return gateway.isServing();
  }

  @Override
  public long servingNanos() {
    return gateway.servingNanos();
  }

  @Override
  public Map<String, Long> list(String directory) {
    int slash = directory.indexOf('/', 1);
    String prefix = directory.substring(slash + 1) + "/";
    Map<String, String> query =
        new HashMap<>(Map.of("list-type", "2", "prefix", prefix, "max-keys", "" + PAGE_KEYS));
    SortedMap<String, Long> lengths = new TreeMap<>();
    while (true) {
      XmlElement page =
          XmlElement.parse(
              send("GET", directory.substring(0, slash), query, Map.of(), Content.EMPTY).body(),
              "ListBucketResult");
      for (XmlElement object : page.all("Contents")) {
        String name = object.require("Key").substring(prefix.length());
        Violation.unless(lengths.tailMap(name).isEmpty(), name + " is listed out of order");
        lengths.put(name, Long.parseLong(object.require("Size")));
      }
      Optional<String> token = page.find("NextContinuationToken");
      if (token.isEmpty()) {
        lengths.remove(Tree.SUBDIRECTORY + "/");
        return lengths;
      }
      query.put("continuation-token", token.get());
    }
  }

  @Override
  public long length(String path) {
    return head(path).firstValueAsLong("content-length").orElseThrow();
  }

  @Override
  public Content read(String path) {
    return new Content(send("GET", path, Map.of(), Map.of(), Content.EMPTY).body());
  }

  /** Reads from an offset within the object to its end. */
  Content readFrom(String path, int offset) {
    Map<String, String> range = Map.of("range", "bytes=" + offset + "-");
    return new Content(send("GET", path, Map.of(), range, Content.EMPTY).body());
  }

  void put(String path, Content content, boolean replace) {
    var _ = send("PUT", path, Map.of(), replace ? Map.of() : Map.of("if-none-match", "*"), content);
  }

  void copy(String source, String target) {
    Map<String, String> headers = Map.of("x-amz-copy-source", source, "if-none-match", "*");
    checkResult(send("PUT", target, Map.of(), headers, Content.EMPTY), "CopyObjectResult");
  }

  void delete(String path) {
    var _ = send("DELETE", path, Map.of(), Map.of(), Content.EMPTY);
  }

  /** Deletes objects of one bucket with DeleteObjects, and returns the errors by path. */
  Map<String, LeaseFsException> deleteAll(List<String> paths) {
    String bucket = paths.getFirst().substring(0, paths.getFirst().indexOf('/', 1));
    XmlWriter request = new XmlWriter("Delete");
    paths.forEach(
        path -> request.begin("Object").add("Key", path.substring(bucket.length() + 1)).end());
    byte[] answer;
    try {
      answer =
          send("POST", bucket, Map.of("delete", ""), Map.of(), new Content(request.finish()))
              .body();
    } catch (LeaseFsException failure) {
      return Maps.toMap(paths, _ -> failure);
    }
    Map<String, LeaseFsException> errors = new HashMap<>();
    for (XmlElement error : XmlElement.parse(answer, "DeleteResult").all("Error")) {
      String code = error.require("Code");
      int status =
          Stream.of(S3Error.values())
              .filter(it -> it.code().equals(code))
              .findFirst()
              .orElseThrow()
              .status();
      errors.put(
          bucket + "/" + error.require("Key"),
          new LeaseFsException(codeOf(status, () -> error), "s3: DeleteObjects: " + error));
    }
    return ImmutableMap.copyOf(errors);
  }

  String etag(String path) {
    return head(path).firstValue("etag").orElseThrow();
  }

  void deleteIfMatch(String path, String etag) {
    var _ = send("DELETE", path, Map.of(), Map.of("if-match", etag), Content.EMPTY);
  }

  void putTagged(String path, Content content, Tags tags) {
    var _ = send("PUT", path, Map.of(), Map.of(Tags.HEADER, tags.toHeader()), content);
  }

  void setTags(String path, Tags tags) {
    var _ =
        send("PUT", path, Map.of("tagging", ""), Map.of(), new Content(tags.toDocument().finish()));
  }

  Tags tags(String path) {
    return Tags.ofDocument(
        send("GET", path, Map.of("tagging", ""), Map.of(), Content.EMPTY).body(),
        Tags.MAX_OF_OBJECT);
  }

  void configure(String bucket, String setting, String document) {
    var _ =
        send("PUT", bucket, Map.of(setting, ""), Map.of(), new Content(document.getBytes(UTF_8)));
  }

  /** Creates a multipart upload, uploads its parts and completes it. */
  void putInParts(String path, List<Content> parts) {
    byte[] created = send("POST", path, Map.of("uploads", ""), Map.of(), Content.EMPTY).body();
    String id = XmlElement.parse(created, "InitiateMultipartUploadResult").require("UploadId");
    StringBuilder list = new StringBuilder("<CompleteMultipartUpload>");
    for (int number = 1; number <= parts.size(); number++) {
      Map<String, String> query = Map.of("uploadId", id, "partNumber", "" + number);
      String tag =
          send("PUT", path, query, Map.of(), parts.get(number - 1))
              .headers()
              .firstValue("etag")
              .orElseThrow();
      list.append("<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>".formatted(number, tag));
    }
    Content body = new Content((list + "</CompleteMultipartUpload>").getBytes(UTF_8));
    checkResult(
        send("POST", path, Map.of("uploadId", id), Map.of(), body),
        "CompleteMultipartUploadResult");
  }

  private HttpHeaders head(String path) {
    return send("HEAD", path, Map.of(), Map.of(), Content.EMPTY).headers();
  }

  private static void checkResult(HttpResponse<byte[]> response, String root) {
    var _ = XmlElement.parse(response.body(), root).require("ETag");
  }

  private HttpResponse<byte[]> send(
      String method,
      String path,
      Map<String, String> query,
      Map<String, String> headers,
      Content body) {
    GuardedProcess process = gateway.awaitProcess();
    String target = path + (query.isEmpty() ? "" : "?" + SignatureV4.canonicalQuery(query));
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + process.address() + target))
            .method(method, BodyPublishers.ofByteArray(body.bytes()));
    new RequestSigner(key, process.address())
        .sign(method, path, query, headers)
        .forEach(request::header);
    return process.serve(() -> exchange(request.build(), "s3: " + method + " " + target));
  }

  private HttpResponse<byte[]> exchange(HttpRequest request, String what) {
    HttpResponse<byte[]> response =
        Waiting.result(
            http.sendAsync(request, BodyHandlers.ofByteArray())
                .exceptionally(failure -> {
                  throw new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, what + ": " + failure);
                }),
            what);
    int status = response.statusCode();
    if (status / 100 == 2) {
      return response;
    }
    ErrorCode code = codeOf(status, () -> XmlElement.parse(response.body(), "Error"));
    String answer = new String(response.body(), UTF_8).replace('\n', ' ');
    throw new LeaseFsException(code, what + ": status " + status + " " + answer);
  }

  private static ErrorCode codeOf(int status, Supplier<XmlElement> error) {
    return switch (status) {
      case 403 -> ErrorCode.PERMISSION;
      case 404 -> ErrorCode.NOT_FOUND;
      case 409 -> isAborted(error.get()) ? ErrorCode.BUSY : ErrorCode.INTERNAL;
      case 412 -> ErrorCode.ALREADY_EXISTS;
      case 503, 507 -> ErrorCode.OUTCOME_UNKNOWN;
      default -> ErrorCode.INTERNAL;
    };
  }

  /** Whether another writer was using the file, which also prevents a conditional delete. */
  private static boolean isAborted(XmlElement error) {
    String code = error.require("Code");
    return code.equals(S3Error.OPERATION_ABORTED.code())
        || code.equals(S3Error.CONDITIONAL_REQUEST_CONFLICT.code());
  }
}
