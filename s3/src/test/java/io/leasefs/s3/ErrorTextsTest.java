package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.fs;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.leasefs.s3.auth.SignatureV4;
import io.leasefs.s3.protocol.Timestamps;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Who gets to read the cluster's own text of an error, which may name any path. */
@ExtendWith(TestGateways.class)
class ErrorTextsTest {
  private final String bucket = TestGateways.newBucket();
  private final AccessKey limited = OwnDirectoryTest.key("limited", "write=" + bucket + "/red");
  @AutoClose private final S3Gateway gateway = TestGateways.startWith(TestGateways.KEY, limited);

  @BeforeEach
  void createReadOnlyObject() {
    TestGateways.put(bucket, "red/a", new byte[0]);
    fs.snapshots().create("/" + bucket + "/red", "s");
  }

  @Test
  void aLimitedKeyGetsAFixedText() {
    String path = "/" + bucket + "/red/.snapshot/s/b";

    assertThat(message(send(TestGateways.KEY, "PUT", path, Map.of(), "")))
        .endsWith(": snapshots are read-only");
    String reply = send(limited, "PUT", path, Map.of(), "");
    assertThat(reply).contains("<Code>AccessDenied</Code>");
    assertThat(message(reply)).isEqualTo("Access is denied.");
  }

  @Test
  void soDoesEachKeyOfADeletion() {
    String body = "<Delete><Object><Key>red/.snapshot/s/a</Key></Object></Delete>";
    Map<String, String> query = Map.of("delete", "");

    assertThat(message(send(TestGateways.KEY, "POST", "/" + bucket, query, body)))
        .endsWith("/a: snapshots are read-only");
    String reply = send(limited, "POST", "/" + bucket, query, body);
    assertThat(reply).contains("<Code>AccessDenied</Code>");
    assertThat(message(reply)).isEqualTo("Access is denied.");
  }

  private static String message(String reply) {
    assertThat(reply).contains("<Message>");
    return reply.replaceFirst("(?s).*<Message>(.*)</Message>.*", "$1");
  }

  private String send(
      AccessKey key, String method, String path, Map<String, String> query, String body) {
    Instant now = Instant.now();
    byte[] content = body.getBytes(UTF_8);
    SortedMap<String, String> headers = new TreeMap<>();
    headers.put("host", gateway.endpoint().getAuthority());
    headers.put(
        "x-amz-checksum-sha256",
        Base64.getEncoder().encodeToString(Hashing.sha256().hashBytes(content).asBytes()));
    headers.put("x-amz-content-sha256", SignatureV4.UNSIGNED_PAYLOAD);
    headers.put("x-amz-date", Timestamps.signature(now));
    var signer = new SignatureV4(key.secret(), now, "us-east-1");
    headers.put(
        "authorization",
        "%s Credential=%s/%s, SignedHeaders=%s, Signature=%s"
            .formatted(
                SignatureV4.ALGORITHM,
                key.id(),
                signer.scope(),
                String.join(";", headers.keySet()),
                signer.signRequest(method, path, query, headers, SignatureV4.UNSIGNED_PAYLOAD)));
    headers.remove("host"); // The HTTP client sets it.
    String[] pairs =
        headers.entrySet().stream()
            .flatMap(header -> Stream.of(header.getKey(), header.getValue()))
            .toArray(String[]::new);
    String target = path + "?" + SignatureV4.canonicalQuery(query);
    return TestGateways.unsigned(gateway, method, target, content, pairs).body();
  }
}
