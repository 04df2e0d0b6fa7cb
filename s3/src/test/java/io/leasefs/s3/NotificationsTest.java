package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.KEY;
import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.leasefs.client.FileWriter;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.auth.SignatureV4;
import io.leasefs.s3.events.Webhook;
import io.leasefs.s3.store.Expirations;
import io.leasefs.s3.store.ObjectEvents;
import io.leasefs.s3.store.ObjectStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.FilterRule;
import software.amazon.awssdk.services.s3.model.LambdaFunctionConfiguration;
import software.amazon.awssdk.services.s3.model.NotificationConfiguration;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.TopicConfiguration;

@Tag("slow")
@Timeout(120)
@ExtendWith(TestGateways.class)
class NotificationsTest {
  private static final String CREATED = "s3:ObjectCreated:*";
  private static final String REMOVED = "s3:ObjectRemoved:*";

  private final String bucket = newBucket();
  private final BlockingQueue<JsonObject> accepted = new LinkedBlockingQueue<>();
  private final Map<String, String> tokens = new ConcurrentHashMap<>();
  private final Semaphore refusals = new Semaphore(0);
  private volatile String refusedKey = "no key";
  private HttpServer receiver;
  private S3Gateway gateway;
  private S3Client owner;
  private JsonObject last;
  @TempDir Path scratch;

  @BeforeEach
  void start() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext("/", this::receive);
    receiver.start();
    startGateway();
  }

  /** The webhook "moved" redirects to "hook". */
  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      String path = exchange.getRequestURI().getPath();
      tokens.put(path, String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
      if (path.equals("/moved") || body.contains('"' + refusedKey + '"')) {
        exchange.getResponseHeaders().add("Location", "/hook");
        exchange.sendResponseHeaders(path.equals("/moved") ? 307 : 500, -1);
        refusals.release();
      } else {
        if (body.contains('"' + bucket + '"')) {
          accepted.add(JsonParser.parseString(body).getAsJsonObject());
        }
        exchange.sendResponseHeaders(200, -1);
      }
    }
  }

  private void startGateway() {
    String url = "http://127.0.0.1:" + receiver.getAddress().getPort();
    gateway =
        S3Gateway.start(
            GatewayConfig.onLoopback(TestGateways.cluster.clientConfig(), KEY),
            Webhook.parse("hook=" + url + "/hook,moved=" + url + "/moved", Optional.of(scratch)));
    owner = TestGateways.client(gateway, KEY).build();
  }

  @AfterEach
  void stop() {
    if (fs.exists("/" + bucket)) {
      configure(owner);
    }
    owner.close();
    gateway.close();
    receiver.stop(0);
  }

  @Test
  void reportsWholeObjectsOfEveryInterfaceInOrder() throws Exception {
    put(bucket, "before", new byte[1]);
    configure(owner, queue("hook", CREATED, REMOVED));
    String etag = put(bucket, "in/a b+ü", new byte[3]);
    expect("Put in/a+b%2B%C3%BC");
    assertThat(field("size")).isEqualTo("3");
    assertThat('"' + field("eTag") + '"').isEqualTo(etag);
    assertThat(last.get("configurationId").getAsString()).isEqualTo("hook");
    String first = field("sequencer");

    put(bucket, "large", bytes(1_100_000, 1));
    put(bucket, "large", bytes(300_001, 1));
    expect("Put large", "Put large");
    assertThat(field("size")).isEqualTo("300001");
    assertThat(field("sequencer")).isGreaterThan(first);

    s3.copyObject(it ->
        it.sourceBucket(bucket)
            .sourceKey("large")
            .destinationBucket(bucket)
            .destinationKey("copy"));
    String id = s3.createMultipartUpload(it -> it.bucket(bucket).key("x/parts")).uploadId();
    String part =
        s3.uploadPart(
                it -> it.bucket(bucket).key("x/parts").uploadId(id).partNumber(1),
                RequestBody.fromString("part"))
            .eTag();
    s3.completeMultipartUpload(it ->
        it.bucket(bucket)
            .key("x/parts")
            .uploadId(id)
            .multipartUpload(
                all -> all.parts(CompletedPart.builder().partNumber(1).eTag(part).build())));
    expect("Put copy", "Put x/parts");
    assertThat(field("size")).isEqualTo("4");

    try (FileWriter file = fs.create(path("half"))) {
      file.write(new byte[5]);
      file.flush();
      fs.rename(path("half"), path("whole"), false);
      s3.deleteObject(it -> it.bucket(bucket).key("x/parts"));
      expect("Delete half", "Delete x/parts");
    }
    expect("Put whole");
    assertThat('"' + field("eTag") + '"')
        .isEqualTo(s3.headObject(it -> it.bucket(bucket).key("whole")).eTag());

    fs.rename(path("whole"), path("copy"), true);
    expect("Delete whole", "Put copy");
    fs.rename(path("in"), path("out"), false);
    expect("RemovalsMissing in/", "Delete in/a+b%2B%C3%BC", "Put out/a+b%2B%C3%BC");
    fs.delete(path("out"), true, true);
    put(bucket, "end", new byte[0]);
    expect("RemovalsMissing out/", "Put end");
  }

  @Test
  void reportsVersionsAndMarkersThatPassTheFilter() throws Exception {
    s3.putBucketVersioning(
        it -> it.bucket(bucket).versioningConfiguration(to -> to.status("Enabled")));
    configure(
        owner,
        queue("hook", CREATED, REMOVED).toBuilder()
            .filter(it ->
                it.key(key ->
                    key.filterRules(
                        FilterRule.builder().name("Prefix").value("in/").build(),
                        FilterRule.builder().name("suffix").value(".csv").build())))
            .build());
    put(bucket, "a.csv", new byte[1]);
    put(bucket, "in/a.txt", new byte[1]);
    String version =
        s3.putObject(it -> it.bucket(bucket).key("in/a.csv"), RequestBody.empty()).versionId();
    String marker = s3.deleteObject(it -> it.bucket(bucket).key("in/a.csv")).versionId();
    expect("Put in/a.csv");
    assertThat(field("versionId")).isEqualTo(version);
    expect("DeleteMarkerCreated in/a.csv");
    assertThat(field("versionId")).isEqualTo(marker);

    s3.deleteObject(it -> it.bucket(bucket).key("in/a.csv").versionId(marker));
    s3.deleteObject(it -> it.bucket(bucket).key("in/a.csv").versionId(version));
    expect("Delete in/a.csv");
    assertThat(field("versionId")).isEqualTo(marker);
    expect("Put in/a.csv", "Delete in/a.csv");
    assertThat(field("versionId")).isEqualTo(version);
  }

  @Test
  void aRenameReportsWhatHappensToTheVersionsOfTheOldKey() throws Exception {
    s3.putBucketVersioning(
        it -> it.bucket(bucket).versioningConfiguration(to -> to.status("Enabled")));
    List.of("a", "a", "d/f", "d/f", "d/g").forEach(key -> put(bucket, key, new byte[1]));
    configure(owner, queue("hook", REMOVED));
    fs.rename(path("a"), path("b"), false);
    expect("DeleteMarkerCreated a");
    assertThat(field("versionId")).isEqualTo(latestVersion("a"));
    fs.rename(path("b"), path("c"), false);
    expect("Delete b");
    assertThat(field("versionId")).isEqualTo(latestVersion("c"));

    fs.rename(path("d"), path("e"), false);
    expect("RemovalsMissing d/", "DeleteMarkerCreated d/f");
    assertThat(field("versionId")).isEqualTo(latestVersion("d/f"));
    expect("Delete d/g");
    assertThat(field("versionId")).isEqualTo(latestVersion("e/g"));
  }

  private String latestVersion(String key) {
    return fs.versions().find(path(key), Optional.empty()).orElseThrow().id().text();
  }

  @Test
  void aFailingWebhookDelaysNoOtherAndIsNotFollowedElsewhere() throws Exception {
    Files.writeString(scratch.resolve("hook"), "secret\n");
    configure(owner, queue("moved", CREATED), queue("hook", CREATED));
    put(bucket, "a", new byte[1]);
    refusals.acquire(2);
    put(bucket, "b", new byte[1]);
    expect("Put a", "Put b");
    assertThat(tokens).isEqualTo(Map.of("/hook", "Bearer secret", "/moved", "null"));
  }

  @Test
  void theNextGatewaySendsWhatOneThatLostItsLockHasNotDelivered() throws Exception {
    configure(owner, queue("hook", CREATED));
    refusedKey = "b";
    List.of("a", "b", "c").forEach(key -> put(bucket, key, new byte[1]));
    expect("Put a");
    refusals.acquire(5); // The cursor has been saved by now.
    // Without its lock, the gateway can save nothing as it stops, like one that is killed.
    String lock = "s3-events/" + fs.stat("/" + bucket).id().value() + "/hook";
    fs.locks().revoke(lock, fs.locks().get(lock).orElseThrow().token());
    owner.close();
    gateway.close();
    put(bucket, "d", new byte[1]);
    // A gateway that does not know the webhook keeps its cursor.
    configure(s3, queue("hook", CREATED, REMOVED));

    refusedKey = "no key";
    startGateway();
    expect("Put b", "Put c", "Put d");
  }

  @Test
  void aCursorFromElsewhereCausesARescan() throws Exception {
    put(bucket, "old/a", new byte[1]);
    configure(owner, queue("hook", CREATED, REMOVED));
    owner.close();
    gateway.close();
    fs.setXattr("/" + bucket, "s3.cursor.hook", fs.changes("/").cursor().getBytes(UTF_8));
    startGateway();
    expect("Rescan ", "Put old/a");

    s3.deleteObject(it -> it.bucket(bucket).key("old/a"));
    expect("Delete old/a");
    s3.deleteBucket(it -> it.bucket(bucket));
    s3.createBucket(it -> it.bucket(bucket));
    expect("RemovalsMissing ");
    assertThat(s3.getBucketNotificationConfiguration(it -> it.bucket(bucket)).queueConfigurations())
        .isEmpty();
  }

  @Test
  void aSavedCursorPostponesNoExpiryAndIsNoChange() throws Exception {
    put(bucket, "old", new byte[1]);
    ObjectStore store = new ObjectStore(fs, "", /* skipTrash= */ false);
    FileStatus directory = fs.stat("/" + bucket);
    Expirations expirations = store.expirations(directory);
    ObjectEvents events =
        ObjectEvents.after(fs, directory, Optional.of(fs.changes("/" + bucket).cursor()));
    List<String> seen = new ArrayList<>();

    store.cursors(directory).save("hook", events.cursor());
    assertThat(events.await(Duration.ZERO)).isFalse();

    assertThat(expirations.delete(expirations.objects("", "", 1).objects())).hasSize(1);
    assertThat(events.await(Duration.ofSeconds(60))).isTrue();
    events.drain(directory, _ -> true, event -> seen.add(event.type() + " " + event.key()));
    assertThat(seen).containsExactly("DELETE old");
  }

  @Test
  void storesOnlyWhatItCanDeliver() {
    for (QueueConfiguration refused :
        List.of(
            queue("unknown", CREATED),
            queue("hook", CREATED).toBuilder().queueArn("http://127.0.0.1:1/").build(),
            queue("hook", "s3:ObjectCreated:Copy"),
            queue("hook", "s3:ObjectAccessed:*"),
            queue("hook", "s3:ObjectRestore:*"))) {
      assertFails("InvalidArgument", () -> configure(owner, refused));
    }
    owner.putBucketNotificationConfiguration(it ->
        it.bucket(bucket)
            .notificationConfiguration(all ->
                all.topicConfigurations(
                        TopicConfiguration.builder()
                            .topicArn("arn:aws:sns:us-east-1:1:hook")
                            .eventsWithStrings(CREATED)
                            .build())
                    .lambdaFunctionConfigurations(
                        LambdaFunctionConfiguration.builder()
                            .lambdaFunctionArn("arn:aws:lambda:us-east-1:1:function:moved")
                            .eventsWithStrings(REMOVED)
                            .build())));
    var stored = s3.getBucketNotificationConfiguration(it -> it.bucket(bucket));
    assertThat(stored.topicConfigurations().getFirst().id()).isNotEmpty();
    assertThat(stored.lambdaFunctionConfigurations().getFirst().eventsAsStrings())
        .containsExactly(REMOVED);
    configure(owner);
    assertThat(fs.stat("/" + bucket).details().xattrs().names()).isEmpty();
    assertThatThrownBy(() -> Webhook.parse("a=https://user:secret@host/", Optional.empty()))
        .hasMessage("the URL of the webhook a is not valid");
  }

  @Test
  void aListenerSeesItsPrefixUntilItsKeyIsRemoved() throws Exception {
    AccessKey limited = AccessKey.random();
    String first = KEY.id() + " " + KEY.secret() + "\n";
    Path keys = scratch.resolve("keys");
    Files.writeString(
        keys, first + limited.id() + ":read=" + bucket + "/own " + limited.secret() + "\n");
    gateway.followKeys(keys);
    gateway.reload();
    try (HttpClient http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build()) {
      HttpResponse<InputStream> refused = listen(http, limited, "");
      refused.body().close();
      assertThat(refused.statusCode()).isEqualTo(403);
      try (var lines =
          new BufferedReader(new InputStreamReader(listen(http, limited, "own/").body(), UTF_8))) {
        put(bucket, "other", new byte[1]);
        put(bucket, "own/a b", new byte[1]);
        accepted.add(JsonParser.parseString(lines.readLine()).getAsJsonObject());
        expect("Put own/a b");

        Files.writeString(keys, first);
        gateway.reload();
        put(bucket, "own/b", new byte[1]);
        assertThatThrownBy(lines::readLine).isInstanceOf(IOException.class);
      }
    }
  }

  private HttpResponse<InputStream> listen(HttpClient http, AccessKey key, String prefix)
      throws Exception {
    Map<String, String> query = Map.of("events", REMOVED + "\0" + CREATED, "prefix", prefix);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(
            URI.create(
                gateway.endpoint() + "/" + bucket + "?" + SignatureV4.canonicalQuery(query)));
    new RequestSigner(key, gateway.endpoint().getAuthority())
        .sign("GET", "/" + bucket, query, Map.of())
        .forEach(request::header);
    return http.send(
        request.version(HttpClient.Version.HTTP_1_1).build(),
        HttpResponse.BodyHandlers.ofInputStream());
  }

  private static QueueConfiguration queue(String webhook, String... events) {
    return QueueConfiguration.builder()
        .id(webhook)
        .queueArn("arn:minio:sqs::" + webhook + ":webhook")
        .eventsWithStrings(events)
        .build();
  }

  private void configure(S3Client client, QueueConfiguration... queues) {
    client.putBucketNotificationConfiguration(it ->
        it.bucket(bucket)
            .notificationConfiguration(
                NotificationConfiguration.builder().queueConfigurations(queues).build()));
  }

  /** Takes the next messages, each as the last word of its event and its key. */
  private void expect(String... events) throws InterruptedException {
    List<String> seen = new ArrayList<>();
    for (String event : events) {
      JsonObject message = accepted.poll(60, TimeUnit.SECONDS);
      assertThat(message).as("%s after %s", event, seen).isNotNull();
      if (message.has("Event")) {
        seen.add(message.get("Event").getAsString() + " " + message.get("Prefix").getAsString());
      } else {
        JsonObject record = message.getAsJsonArray("Records").get(0).getAsJsonObject();
        last = record.getAsJsonObject("s3");
        seen.add(record.get("eventName").getAsString().replaceAll(".*:", "") + " " + field("key"));
      }
      assertThat(seen).isEqualTo(List.of(events).subList(0, seen.size()));
    }
  }

  private String field(String name) {
    return last.getAsJsonObject("object").get(name).getAsString();
  }

  private String path(String key) {
    return "/" + bucket + "/" + key;
  }
}
