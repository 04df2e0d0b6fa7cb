package io.leasefs.tools.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Closer;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.RequestSigner;
import io.leasefs.s3.auth.SignatureV4;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.tools.bench.Parallel;
import io.leasefs.tools.s3.BenchClient.Request;
import io.leasefs.tools.s3.BenchClient.Response;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Signs and sends the requests for a temporary bucket, and checks every answer. */
final class BenchBucket {
  static final long UNLIMITED = Long.MAX_VALUE;
  private static final Pattern VERSION =
      Pattern.compile("(?s)(<Key>.*?</Key>).*?(<VersionId>.*?</VersionId>)");

  record Call(Request request, Predicate<Response> isRight) {}

  /** The CPU time is that of this whole process. */
  record Run(int requests, long nanos, Duration cpu) {}

  final URI endpoint;
  final String path = "/leasefs-bench-" + HexFormat.of().toHexDigits(new SecureRandom().nextInt());
  private final RequestSigner signer;
  private final byte[] block = new byte[1 << 20];

  BenchBucket(URI endpoint, AccessKey key) {
    this.endpoint = endpoint;
    this.signer = new RequestSigner(key, endpoint.getAuthority());
    new SplittableRandom(1).nextBytes(block);
    var _ = send(new Call(sign("PUT", "", Map.of(), Map.of(), block, 0), _ -> true));
  }

  Call put(String key, long bytes) {
    return new Call(sign("PUT", "/" + key, Map.of(), Map.of(), block, bytes), _ -> true);
  }

  /** A request without a body, whose answer must have one of this length. */
  Call call(String method, String key, long bytes) {
    return new Call(
        sign(method, key.isEmpty() ? "" : "/" + key, Map.of(), Map.of(), block, 0),
        answer -> answer.bodyBytes() == bytes);
  }

  Call copy(String from, String to) {
    var source = Map.of("x-amz-copy-source", path + "/" + from);
    return new Call(
        sign("PUT", "/" + to, Map.of(), source, block, 0),
        answer -> answer.text().contains("CopyObjectResult"));
  }

  Call list(Map<String, String> query, String expected) {
    return new Call(
        sign("GET", "", query, Map.of(), block, 0), answer -> answer.text().contains(expected));
  }

  /** Takes the XML that names each object. */
  Call delete(List<String> objects) {
    String named = String.join("</Object><Object>", objects);
    return xml(
        "POST", "delete", "<Delete><Quiet>true</Quiet><Object>" + named + "</Object></Delete>");
  }

  void enableVersioning() {
    String document = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    var _ = send(xml("PUT", "versioning", document));
  }

  private Call xml(String method, String resource, String document) {
    byte[] body = document.getBytes(UTF_8);
    var md5 = Map.of("content-md5", Base64.getEncoder().encodeToString(Digests.md5().digest(body)));
    return new Call(
        sign(method, "", Map.of(resource, ""), md5, body, body.length),
        answer -> !answer.text().contains("<Error>"));
  }

  private Request sign(
      String method,
      String key,
      Map<String, String> query,
      Map<String, String> headers,
      byte[] body,
      long bytes) {
    StringBuilder head = new StringBuilder(method + " " + path + key);
    head.append(query.isEmpty() ? "" : "?" + SignatureV4.canonicalQuery(query));
    head.append(" HTTP/1.1\r\nhost: " + signer.host() + "\r\ncontent-length: " + bytes + "\r\n");
    signer
        .sign(method, path + key, query, headers)
        .forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
    return new Request(head + "\r\n", body, bytes);
  }

  /** Deletes the bucket with all versions. */
  void remove() {
    for (List<String> deleted = List.of(); ; ) {
      String page = send(list(Map.of("versions", ""), "ListVersionsResult")).text();
      var versions =
          VERSION.matcher(page).results().map(one -> one.group(1) + one.group(2)).toList();
      if (versions.isEmpty() || versions.equals(deleted)) {
        break;
      }
      var _ = send(delete(versions));
      deleted = versions;
    }
    var _ = send(call("DELETE", "", 0));
  }

  /** Sends calls until the count or the time is reached, and at least one. */
  Run run(int connections, int count, long nanos, IntFunction<Call> calls) {
    AtomicLong next = new AtomicLong();
    AtomicInteger done = new AtomicInteger();
    try (Closer closer = Closer.create()) {
      List<BenchClient> clients = new ArrayList<>();
      while (clients.size() < connections) {
        clients.add(closer.register(new BenchClient(endpoint)));
      }
      Duration cpu = cpuTime();
      long start = System.nanoTime();
      Parallel.Task<Boolean> worker =
          number -> {
            try {
              for (long i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
                var _ = send(clients.get(number), calls.apply((int) i));
                done.incrementAndGet();
                if (System.nanoTime() - start >= nanos) {
                  break;
                }
              }
              return true;
            } finally {
              next.set(count);
            }
          };
      var _ = Parallel.run(connections, connections, worker);
      return new Run(done.get(), System.nanoTime() - start, cpuTime().minus(cpu));
    } catch (IOException e) {
      throw unreachable(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "interrupted");
    }
  }

  private Response send(Call call) {
    try (BenchClient client = new BenchClient(endpoint)) {
      return send(client, call);
    } catch (IOException e) {
      throw unreachable(e);
    }
  }

  private Response send(BenchClient client, Call call) throws IOException {
    Response answer = client.send(call.request());
    if (answer.status() / 100 != 2 || !call.isRight().test(answer)) {
      throw new LeaseFsException(
          answer.status() == 403 ? ErrorCode.PERMISSION : ErrorCode.INTERNAL,
          "%s: unexpected answer to %s: status %d, %d bytes %.300s"
              .formatted(
                  endpoint,
                  call.request().head().lines().findFirst().orElseThrow(),
                  answer.status(),
                  answer.bodyBytes(),
                  answer.text()));
    }
    return answer;
  }

  private LeaseFsException unreachable(IOException e) {
    return new LeaseFsException(
        ErrorCode.UNREACHABLE,
        endpoint + ": " + e.getMessage(),
        "check that the endpoint is running",
        e);
  }

  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }
}
