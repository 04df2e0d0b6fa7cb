package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static io.leasefs.s3.TestGateways.bytes;
import static io.leasefs.s3.TestGateways.entries;
import static io.leasefs.s3.TestGateways.fs;
import static io.leasefs.s3.TestGateways.get;
import static io.leasefs.s3.TestGateways.keys;
import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.put;
import static io.leasefs.s3.TestGateways.s3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.edge.Network;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Quota;
import io.leasefs.s3.access.Account;
import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.access.SettingsReader;
import io.leasefs.s3.access.User;
import io.leasefs.s3.api.Encryption;
import io.leasefs.s3.api.NotificationOperations;
import io.leasefs.s3.api.Operation;
import io.leasefs.s3.api.S3Call;
import io.leasefs.s3.auth.Payload;
import io.leasefs.s3.protocol.EntityTags;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.DeleteCondition;
import io.leasefs.s3.store.ObjectAcl;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectListing;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.PartList;
import io.leasefs.s3.store.StoredObject;
import io.leasefs.s3.store.WriteCondition;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;

/** Runs the store on a client whose calls to the master fail at chosen points. */
@ExtendWith(TestGateways.class)
class FailingMasterTest {
  private static final Set<String> CHANGES =
      Set.of(
          "mkdir",
          "rename",
          "delete",
          "deleteExpendable",
          "changePath",
          "writeFiles",
          "close",
          "cloneTree",
          "concat");
  private static final String KEY = "jobs/day/task";

  private final String bucket = newBucket();

  /** Selects the methods of {@link MasterApi} that fail. */
  private volatile Predicate<String> fails = _ -> false;

  private volatile LeaseFsException failure = new LeaseFsException(ErrorCode.INTERNAL, "injected");
  private final LeaseFs client = connect();
  private final ObjectStore store = new ObjectStore(client, "", false);

  @AfterEach
  void close() {
    fails = _ -> false;
    client.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 300_000})
  @Tag("slow")
  void aPutThatStopsAtAnyStepShowsNoDirectory(int size) {
    stopAtEachStep(
        _ -> {}, name -> execute("PUT", "/" + name + "/" + KEY, Map.of(), new byte[size]));
  }

  @Test
  void aDeleteThatStopsAtAnyStepShowsNoDirectory() {
    stopAtEachStep(
        name -> put(name, KEY, new byte[0]),
        name -> store.delete(new ObjectKey(new Bucket(name), KEY), DeleteCondition.NONE));
  }

  /** Whatever a stopped gateway leaves must neither be listed nor get in the way. */
  private void stopAtEachStep(Consumer<String> prepare, Consumer<String> request) {
    for (int steps = 0; ; steps++) {
      String name = newBucket();
      prepare.accept(name);
      AtomicInteger left = new AtomicInteger(steps);
      fails = method -> CHANGES.contains(method) && left.getAndDecrement() <= 0;
      Throwable error = Assertions.catchThrowable(() -> request.accept(name));
      fails = _ -> false;

      boolean stored = fs.exists("/" + name + "/" + KEY);
      assertThat(keys(name, "")).as("step %d", steps).isEqualTo(stored ? List.of(KEY) : List.of());
      assertThat(keys(name, "/"))
          .as("step %d", steps)
          .isEqualTo(stored ? List.of("jobs/") : List.of());
      assertFails("NoSuchKey", () -> get(name, "jobs/day/"));
      if (!stored) {
        if (steps % 2 == 0) {
          put(name, "jobs", new byte[1]);
          s3.deleteObject(delete -> delete.bucket(name).key("jobs"));
        }
        s3.deleteBucket(delete -> delete.bucket(name));
      }
      if (left.get() >= 0) {
        assertThat(error).isNull();
        return;
      }
    }
  }

  @Test
  void pruningKeepsADirectoryThatHasJustBecomeAnObject() {
    put(bucket, "jobs/task", new byte[1]);
    beforeFirstRemoval(() -> !fs.exists("/" + bucket + "/jobs/task"));

    store.delete(new ObjectKey(new Bucket(bucket), "jobs/task"), DeleteCondition.NONE);

    assertThat(keys(bucket, "")).containsExactly("jobs/");
  }

  @Test
  void aPutDoesNotClearAwayADirectoryThatHasJustBecomeAnObject() {
    fs.mkdir("/" + bucket + "/jobs");
    fs.setXattr("/" + bucket + "/jobs", "s3.implicit", "creator=".getBytes(UTF_8));
    beforeFirstRemoval(() -> true);

    assertThatThrownBy(
            () -> execute("PUT", "/" + bucket + "/jobs", Map.of("if-none-match", "*"), new byte[1]))
        .hasMessageContaining("is a directory");

    assertThat(keys(bucket, "")).containsExactly("jobs/");
  }

  @Test
  void aConditionalDeleteKeepsAnObjectThatArrivesAfterItsCheck() {
    String etag = put(bucket, "lock", bytes(1, 1));
    AtomicBoolean done = new AtomicBoolean();
    fails =
        method -> {
          if (CHANGES.contains(method) && !done.getAndSet(true)) {
            put(bucket, "lock", bytes(2, 1));
          }
          return false;
        };
    assertThatThrownBy(
            () -> execute("DELETE", "/" + bucket + "/lock", Map.of("if-match", etag), new byte[0]))
        .hasMessageContaining("does not hold");
    assertThat(get(bucket, "lock")).hasSize(2);
  }

  /** Has another gateway put {@code jobs/} just before the first change once it is due. */
  private void beforeFirstRemoval(BooleanSupplier due) {
    AtomicBoolean done = new AtomicBoolean();
    fails =
        method -> {
          if (CHANGES.contains(method) && due.getAsBoolean() && !done.getAndSet(true)) {
            put(bucket, "jobs/", new byte[0]);
          }
          return false;
        };
  }

  @Test
  void aQuotaThatIsSetDuringPruningKeepsItsDirectory() {
    String jobs = "/" + bucket + "/jobs";
    put(bucket, "jobs/task", new byte[0]);
    fails =
        method -> {
          if (CHANGES.contains(method) && !fs.exists(jobs + "/task")) {
            fs.setQuota(jobs, new Quota(1 << 20, Quota.UNLIMITED));
          }
          return false;
        };

    store.delete(new ObjectKey(new Bucket(bucket), "jobs/task"), DeleteCondition.NONE);

    assertThat(fs.list(jobs)).isExhausted();
  }

  @Test
  void aCopyThatCannotShareChunksCopiesThem() {
    byte[] content = bytes(300_000, 1);
    String etag = put(bucket, "source", content);
    failure = new LeaseFsException(ErrorCode.QUOTA_EXCEEDED, ErrorReason.CLONE_LIMIT, "injected");
    fails = "cloneTree"::equals;

    execute(
        "PUT",
        "/" + bucket + "/copy",
        Map.of("x-amz-copy-source", bucket + "/source"),
        new byte[0]);

    assertThat(get(bucket, "copy")).isEqualTo(content);
    assertThat(s3.headObject(request -> request.bucket(bucket).key("copy")).eTag()).isEqualTo(etag);
    assertThat(entries(bucket)).isEqualTo(2);
  }

  @Test
  void aListingWaitsForTheLengthOfAnOpenFile() {
    try (FileWriter writer = fs.createWithChunk("/" + bucket + "/log", CreateOptions.DEFAULT)) {
      writer.write(new byte[7], 0, 7);
      writer.flush();
      AtomicInteger layouts = new AtomicInteger();
      fails = method -> method.equals("layout") && layouts.getAndIncrement() == 0;

      assertThat(store.list(new Bucket(bucket), new ObjectListing.Query("", "", "", 10)).objects())
          .extracting(StoredObject::size)
          .containsExactly(7L);
    }
  }

  @Test
  void aCompletionSucceedsIfOnlyItsCleanUpFails() {
    String id = s3.createMultipartUpload(request -> request.bucket(bucket).key(KEY)).uploadId();
    String etag =
        s3.uploadPart(
                request -> request.bucket(bucket).key(KEY).uploadId(id).partNumber(1),
                RequestBody.fromString("text"))
            .eTag();
    PartList parts =
        new PartList(
            List.of(new PartList.Part(1, EntityTags.unquote(etag), Optional.empty())),
            Optional.empty(),
            OptionalLong.empty());
    fails = _ -> fs.exists("/" + bucket + "/" + KEY);

    StoredObject object =
        store
            .uploads()
            .complete(
                new ObjectKey(new Bucket(bucket), KEY),
                id,
                parts,
                new WriteCondition(
                    Optional.empty(), Optional.empty(), ObjectLock.NONE, ObjectAcl.INHERITED));

    assertThat(object.size()).isEqualTo(4);
  }

  @Test
  @Tag("slow")
  void aBatchDeleteReportsWhatItDeletedBeforeAnOutage() {
    List.of("a", "b", "c").forEach(key -> put(bucket, key, new byte[1]));
    failure = new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "injected");
    fails = _ -> !fs.exists("/" + bucket + "/a");
    String keys =
        "<Delete><Object><Key>a</Key></Object><Object><Key>b</Key></Object><Object><Key>c</Key></Object></Delete>";

    assertThat(execute("POST", "/" + bucket + "?delete", Map.of(), keys.getBytes(UTF_8)))
        .contains(
            "<Deleted><Key>a</Key>",
            "<Key>b</Key><Code>ServiceUnavailable",
            "<Key>c</Key><Code>ServiceUnavailable");
  }

  /** Returns the body of the answer. */
  private String execute(String method, String target, Map<String, String> headers, byte[] body) {
    URI uri = URI.create(target);
    SortedMap<String, String> all = new TreeMap<>(headers);
    all.put("content-length", Integer.toString(body.length));
    S3Request request =
        new S3Request(
            method,
            uri.getPath(),
            S3Request.parseQuery(uri.getQuery()),
            all,
            "",
            new ByteArrayInputStream(body));
    Payload payload =
        new Payload(request.body(), OptionalLong.of(body.length), Optional.empty(), Map.of());
    User user = new User(Optional.empty(), client);
    Authorizer access =
        new Authorizer(
            new SettingsReader(List.of(user), Map.of()),
            Optional.of(new Account("key", "secret", user, store, Optional.empty(), false)),
            Map.of());
    try (S3Response response =
        S3Call.execute(
            Operation.of(request, false),
            request,
            payload,
            access,
            new Encryption(false),
            new NotificationOperations(Set.of(), () -> {}, new Semaphore(0), () -> access),
            "")) {
      ByteBuffer text = ByteBuffer.allocate((int) response.length());
      response.body().fill(text);
      return UTF_8.decode(text.flip()).toString();
    }
  }

  private LeaseFs connect() {
    Network real = new RemoteNetwork(Duration.ofSeconds(10).toNanos(), false, Optional.empty());
    return LeaseFs.connect(
        TestGateways.cluster.clientConfig().withTimeout(Duration.ofSeconds(10)),
        Reflection.newProxy(
            Network.class,
            (_, method, arguments) -> {
              Object result = method.invoke(real, arguments);
              return method.getName().equals("master") ? failing((MasterApi) result) : result;
            }));
  }

  private MasterApi failing(MasterApi real) {
    return Reflection.newProxy(
        MasterApi.class,
        (_, method, arguments) ->
            !discardsPut(method.getName(), arguments) && fails.test(method.getName())
                ? CompletableFuture.failedFuture(failure)
                : method.invoke(real, arguments));
  }

  /** The master would do this itself at the end of a dead gateway's session. */
  private static boolean discardsPut(String method, Object[] arguments) {
    return method.equals("delete")
        && ((FilePath) arguments[1]).name().startsWith(FilePath.HIDDEN_PREFIX);
  }
}
