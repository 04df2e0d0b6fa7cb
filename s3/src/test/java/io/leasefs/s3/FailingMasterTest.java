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
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.edge.Network;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.Xattrs;
import io.leasefs.s3.access.Account;
import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.access.SettingsReader;
import io.leasefs.s3.access.User;
import io.leasefs.s3.api.Encryption;
import io.leasefs.s3.api.NotificationOperations;
import io.leasefs.s3.api.Operation;
import io.leasefs.s3.api.S3Call;
import io.leasefs.s3.auth.Payload;
import io.leasefs.s3.lifecycle.ExpiryPass;
import io.leasefs.s3.protocol.EntityTags;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.store.Bucket;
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
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
          "cacheWriteFiles",
          "close",
          "cloneTree",
          "concat");
  private static final String KEY = "jobs/day/task";

  private final String bucket = newBucket();

  /** Selects the methods of {@link MasterApi} that fail. */
  private volatile Predicate<String> fails = _ -> false;

  private volatile boolean ignoresRequestForObjects;
  private volatile boolean greetsAsOld;

  /** Whether the master answers like one of release 0.7, which looks up one name at a time. */
  private volatile boolean ignoresNames;

  private volatile LeaseFsException failure = new LeaseFsException(ErrorCode.INTERNAL, "injected");
  private final LeaseFs client = connect();
  private final ObjectStore store = new ObjectStore(client, "", false);

  @AfterEach
  void close() {
    fails = _ -> false;
    client.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1_100_000})
  @Tag("slow")
  void aPutThatStopsAtAnyStepShowsNoDirectory(int size) {
    stopAtEachStep(
        _ -> {}, name -> execute("PUT", "/" + name + "/" + KEY, Map.of(), new byte[size]));
  }

  @Test
  void aDeleteThatStopsAtAnyStepShowsNoDirectory() {
    stopAtEachStep(name -> put(name, KEY, new byte[0]), name -> delete(name, KEY));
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

    delete(bucket, "jobs/task");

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

    delete(bucket, "jobs/task");

    assertThat(fs.list(jobs)).isExhausted();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void putsAndSmallCopiesNeedFewCalls(boolean versioned) {
    if (versioned) {
      s3.putBucketVersioning(
          request -> request.bucket(bucket).versioningConfiguration(it -> it.status("Enabled")));
    }
    put(bucket, "old/source", bytes(4096, 1));
    byte[] small = bytes(4096, 2);
    byte[] large = bytes(1 << 20, 3);
    Map<String, String> copy = Map.of("x-amz-copy-source", bucket + "/old/source");
    String old = "/" + bucket + "/old/";

    assertCallsEach(1, i -> execute("PUT", "/" + bucket + "/" + i, Map.of(), small));
    assertCallsEach(1, i -> execute("PUT", old + i, Map.of(), small));
    assertCallsEach(1, i -> execute("PUT", old + i, Map.of(), small));
    assertCallsEach(2, i -> execute("PUT", old + "large" + i, Map.of(), large));
    assertCallsEach(2, i -> execute("PUT", old + "copy" + i, copy, new byte[0]));
    assertCallsEach(3, i -> execute("PUT", old + "new" + i + "/new/key", Map.of(), small));

    assertThat(get(bucket, "old/large1")).isEqualTo(large);
    assertThat(get(bucket, "old/copy1")).isEqualTo(bytes(4096, 1));
    assertThat(get(bucket, "old/new1/new/key")).isEqualTo(small);
    assertFails("NoSuchKey", () -> get(bucket, "old/new1/new/"));
  }

  /** Leaves out a first request, and tolerates a few calls for reservations and the session. */
  private void assertCallsEach(int calls, IntConsumer request) {
    int requests = 8;
    request.accept(0);
    List<String> made = new CopyOnWriteArrayList<>();
    fails = method -> !method.matches("(renew|announce|report).*") && !made.add(method);
    IntStream.rangeClosed(1, requests).forEach(request);
    fails = _ -> false;
    assertThat(made).hasSizeBetween(requests, requests * calls + 4);
  }

  @Test
  void aPutNoticesEveryChangeOfADirectoryThatItHasUsedBefore() {
    String directory = "/" + bucket + "/jobs";
    Supplier<FileStatus> putAgain =
        () -> {
          // The second request leaves the directory known.
          execute("PUT", directory + "/task", Map.of(), new byte[1]);
          FileStatus stored = fs.stat(directory + "/task");
          execute("PUT", directory + "/task", Map.of(), new byte[1]);
          return stored;
        };
    assertThat(putAgain.get().mode()).isEqualTo(0644);

    s3.deleteObject(request -> request.bucket(bucket).key("jobs/task"));
    assertThat(fs.exists(directory)).isFalse();
    assertThat(putAgain.get().mode()).isEqualTo(0644);

    fs.setMode(directory, 0775);
    fs.delete(directory + "/task", /* recursive= */ false, /* skipTrash= */ true);
    assertThat(putAgain.get().mode()).isEqualTo(0664);

    fs.apply(
        List.of(
            new PathChange.SetOwner(Optional.empty(), Optional.of("others"))
                .at(FilePath.parse(directory + "/task"))));
    assertThat(putAgain.get().mode()).isEqualTo(0644);

    fs.setMode(directory + "/task", 0600);
    assertThat(putAgain.get().mode()).isEqualTo(0600);

    fs.delete(directory + "/task", /* recursive= */ false, /* skipTrash= */ true);
    for (int replication : new int[] {0, 1, 0}) {
      var defaults = new FileDefaults(replication, 0, FileDefaults.NONE.durability());
      fs.apply(List.of(new PathChange.SetFileDefaults(defaults).at(FilePath.parse(directory))));
      assertThat(putAgain.get().replication()).isEqualTo(replication == 0 ? 3 : replication);
    }

    fs.delete(directory, /* recursive= */ true, /* skipTrash= */ true);
    put(bucket, "jobs", new byte[1]);
    fs.setMode(directory, 0775);
    assertThatThrownBy(putAgain::get).hasMessageContaining("is a file");
  }

  @Test
  void aDirectoryThatWasCreatedWithItsObjectStaysAfterBothAreGivenAway() {
    put(bucket, "jobs/task", new byte[1]);
    var toBob = new PathChange.SetOwner(Optional.of("bob"), Optional.empty());
    for (String path : List.of("", "/jobs", "/jobs/task")) {
      fs.apply(List.of(toBob.at(FilePath.parse("/" + bucket + path))));
    }

    s3.deleteObject(request -> request.bucket(bucket).key("jobs/task"));

    assertThat(fs.exists("/" + bucket + "/jobs")).isTrue();
  }

  @Test
  @Tag("slow")
  void aKeyCanNeedMoreNewDirectoriesThanABatchHasRoomFor() {
    String key = "d/".repeat(260) + "key";
    put(bucket, key, bytes(1, 1));
    assertThat(get(bucket, key)).isEqualTo(bytes(1, 1));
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
  void aListingOfManyDirectoriesTakesOneCall() {
    List.of("a/b/c", "d/e", "f/", "g").forEach(key -> put(bucket, key, new byte[0]));
    client.stat("/");
    List<String> calls = new CopyOnWriteArrayList<>();
    fails = method -> !calls.add(method);

    assertThat(store.list(new Bucket(bucket), new ObjectListing.Query("", "/", "", 3)).next())
        .isEqualTo("f/");
    assertThat(store.list(new Bucket(bucket), new ObjectListing.Query("", "", "", 4)).objects())
        .hasSize(4);
    assertThat(calls)
        .filteredOn(method -> method.startsWith("list") || method.equals("stat"))
        .containsExactly("listKeyVersions", "listKeyVersions");
  }

  @Test
  void aMasterThatCannotListObjectsDoesNotMakeABucketLookEmpty() {
    put(bucket, KEY, new byte[0]);
    ignoresRequestForObjects = true;

    assertThatThrownBy(() -> store.list(new Bucket(bucket), new ObjectListing.Query("", "", "", 1)))
        .hasMessageContaining("Upgrade the masters");
  }

  @Test
  void aGatewayIsNotReadyUntilAnUpgradedMasterHasLed() {
    ClusterProbe probe = new ClusterProbe(() -> List.of(client));
    greetsAsOld = true;
    assertThat(settledState(probe)).isEqualTo("old_master");
    greetsAsOld = false;
    assertThat(settledState(probe)).isEqualTo("serving");
    greetsAsOld = true;
    assertThat(settledState(probe)).isEqualTo("serving");
  }

  /** On a busy machine, the probe can give up before its lookup has ended. */
  private static String settledState(ClusterProbe probe) {
    return Stream.generate(() -> probe.health().state())
        .limit(30)
        .filter(state -> !state.equals("unreachable"))
        .findFirst()
        .orElseThrow();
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
    List<String> keys = putEmpty(bucket, 600, i -> "k" + i);
    failure = new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "injected");
    fails = _ -> !fs.exists("/" + bucket + "/k0");

    assertThat(deleteAll(bucket, keys.stream().map(key -> "<Key>" + key + "</Key>")))
        .contains(
            "<Deleted><Key>k511</Key>",
            "<Key>k512</Key><Code>ServiceUnavailable",
            "<Key>k599</Key><Code>ServiceUnavailable");
  }

  @ParameterizedTest
  @CsvSource({"1, 10", "50, 10", "1000, 20"})
  void aThousandKeysAreDeletedInFewCalls(int directories, int maxCalls) {
    List<String> keys = putEmpty(bucket, 1000, i -> "a/b/" + i % directories + "/" + i);

    assertThat(callsToDelete(bucket, keys.stream().map(key -> "<Key>" + key + "</Key>")))
        .isLessThanOrEqualTo(maxCalls);
    assertThat(fs.list("/" + bucket)).isExhausted();
  }

  @Test
  void onlyAFewLargeBatchesAreInMemoryAtOnce() throws InterruptedException {
    Semaphore lookups = new Semaphore(0);
    CompletableFuture<Boolean> held = new CompletableFuture<>();
    fails =
        method -> {
          if (!method.equals("listKeyVersions")) {
            return false;
          }
          lookups.release();
          return held.join();
        };
    Supplier<String> request =
        () -> deleteAll(bucket, IntStream.range(0, 1000).mapToObj(i -> "<Key>" + i + "</Key>"));
    List<CompletableFuture<String>> answers = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();
    try {
      for (int i = 0; i < 12; i++) {
        answers.add(
            CompletableFuture.supplyAsync(
                request, task -> threads.add(Thread.ofPlatform().start(task))));
      }
      lookups.acquire();
      while (threads.stream().anyMatch(it -> it.getState() == Thread.State.RUNNABLE)) {
        Thread.sleep(1);
      }
      assertThat(lookups.tryAcquire(8, 200, TimeUnit.MILLISECONDS)).isFalse();
    } finally {
      held.complete(false);
    }
    assertThat(answers)
        .allSatisfy(it -> assertThat(it.join()).contains("<Deleted>").doesNotContain("<Error>"));
  }

  @Test
  void aThousandMarkersAreAddedAndVersionsDeletedInFewCalls() {
    String name = VersionedBucket.enabled().name();
    List<String> keys = putEmpty(name, 1000, i -> "a/" + i % 50 + "/" + i);

    assertThat(callsToDelete(name, keys.stream().map(key -> "<Key>" + key + "</Key>")))
        .isLessThanOrEqualTo(10);
    assertThat(fs.list("/" + name)).isExhausted();
    for (int page = 0; page < 2; page++) {
      // Each marker precedes the version that it hides, whose directory is gone.
      Stream<String> versions =
          fs.versions().listOld("/" + name, "", "", "", Optional.empty(), 1000).versions().stream()
              .map(it ->
                  "<Key>%s</Key><VersionId>%s</VersionId>"
                      .formatted(it.status().path().text().substring(name.length() + 2), it.id()));
      assertThat(callsToDelete(name, versions)).isLessThanOrEqualTo(10);
    }
    s3.deleteBucket(it -> it.bucket(name));
  }

  @Test
  void aLifecyclePassDeletesInFewCallsAndSendsNothingForLockedVersions() {
    String name = VersionedBucket.enabled().name();
    fs.versions().enableLock("/" + name, Optional.empty());
    putEmpty(name, 200, i -> "a/" + i % 10 + "/" + i);
    fs.versions()
        .enableLock(
            "/" + name,
            Optional.of(
                new DefaultRetention(RetentionMode.GOVERNANCE, 30, DefaultRetention.Unit.DAYS)));
    putEmpty(name, 2, _ -> "locked");
    List<String> calls = new CopyOnWriteArrayList<>();
    fails = method -> !calls.add(method);

    expire(name, "<Expiration><Days>1</Days></Expiration>");
    expire(
        name,
        "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>");
    assertThat(calls).filteredOn(CHANGES::contains).hasSizeLessThanOrEqualTo(6);
    assertThat(s3.listObjectVersions(it -> it.bucket(name)).versions()).hasSize(2);

    calls.clear();
    expire(
        name,
        "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>");
    assertThat(calls).isNotEmpty().doesNotContainAnyElementsOf(CHANGES);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachKeyOfABatchHasItsOwnResult(boolean masterOfRelease07) {
    ignoresNames = masterOfRelease07;
    String etag = put(bucket, "d/same", bytes(1, 1));
    List.of("d/other", "e/f").forEach(key -> put(bucket, key, bytes(2, 1)));
    List.of("e/", "empty/").forEach(key -> put(bucket, key, new byte[0]));
    String ifSame = "</Key><ETag>" + etag + "</ETag>";

    assertThat(
            deleteAll(
                bucket,
                Stream.of(
                    "<Key>d/other" + ifSame,
                    "<Key>d/same" + ifSame,
                    "<Key>d/same" + ifSame,
                    "<Key>d//bad</Key>",
                    "<Key>d/other/none</Key>",
                    "<Key>e/</Key>",
                    "<Key>e/f</Key>",
                    "<Key>empty/</Key>")))
        .containsSubsequence(
            "<Key>d/other</Key><Code>PreconditionFailed",
            "<Deleted><Key>d/same<",
            "<Deleted><Key>d/same<",
            "<Key>d//bad</Key><Code>InvalidArgument",
            "<Deleted><Key>d/other/none<",
            "<Deleted><Key>e/<",
            "<Deleted><Key>e/f<",
            "<Deleted><Key>empty/<");
    assertThat(keys(bucket, "")).containsExactly("d/other");
    assertThat(fs.entries("/" + bucket)).hasSize(1);
  }

  private void delete(String name, String key) {
    execute("DELETE", "/" + name + "/" + key, Map.of(), new byte[0]);
  }

  private String deleteAll(String name, Stream<String> objects) {
    String xml =
        objects.collect(joining("</Object><Object>", "<Delete><Object>", "</Object></Delete>"));
    return execute("POST", "/" + name + "?delete", Map.of(), xml.getBytes(UTF_8));
  }

  private int callsToDelete(String name, Stream<String> objects) {
    client.stat("/" + name);
    AtomicInteger calls = new AtomicInteger();
    fails = method -> !method.matches("(renew|announce|report).*") && calls.incrementAndGet() < 0;
    assertThat(deleteAll(name, objects)).doesNotContain("<Error>");
    return calls.get();
  }

  /** Runs a lifecycle pass as it would run in three days. */
  private void expire(String name, String action) {
    String rules =
        "<LifecycleConfiguration><Rule><Status>Enabled</Status>%s</Rule></LifecycleConfiguration>"
            .formatted(action);
    var pass =
        new ExpiryPass(
            store.expirations(fs.stat("/" + name)), LifecycleRules.parse(rules.getBytes(UTF_8)));
    while (!pass.isDone()) {
      var _ = pass.step(System.currentTimeMillis() + Duration.ofDays(3).toMillis());
    }
  }

  /** Stores empty objects in directories like a gateway's, much faster than requests would. */
  private static List<String> putEmpty(String name, int count, IntFunction<String> key) {
    List<String> keys = IntStream.range(0, count).mapToObj(key).toList();
    Xattrs mark = Xattrs.NONE.with("s3.implicit", "creator=".getBytes(UTF_8));
    Set<FilePath> made = new HashSet<>();
    List<PathChange.At> directories = new ArrayList<>();
    for (String one : keys) {
      FilePath path = FilePath.parse("/" + name + "/" + one).parent();
      for (; !path.parent().isRoot() && made.add(path); path = path.parent()) {
        directories.add(PathChange.Mkdir.withParents(0755).at(path));
        directories.add(PathChange.SetXattr.createOrReplace(mark).at(path));
      }
    }
    MasterCalls.batches(List.copyOf(directories))
        .forEach(batch -> InternalAccess.masters(fs).send("mkdir", batch));
    try (BulkWriter bulk = fs.bulkWriter()) {
      keys.stream()
          .map(one ->
              bulk.put(
                  "/" + name + "/" + one,
                  ByteBuffer.allocate(0),
                  CreateOptions.DEFAULT,
                  true,
                  Optional.empty(),
                  PublishOptions.NONE))
          .toList()
          .forEach(LeaseFs::join);
    }
    return keys;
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
            !method.getName().endsWith("CacheSession")
                    && !discardsPut(method.getName(), arguments)
                    && fails.test(method.getName())
                ? CompletableFuture.failedFuture(failure)
                : ignoresRequestForObjects && method.getName().equals("listKeyVersions")
                    ? real.listKeyVersions(
                        KeyVersions.Query.list(
                            new FilePath("/" + bucket), "", "", "", Optional.empty(), 1))
                    : aged(
                        method.invoke(real, ignoresNames ? withoutNames(arguments) : arguments)));
  }

  private Object aged(Object answer) {
    return greetsAsOld && answer instanceof CompletableFuture<?> future
        ? future.thenApply(value ->
            value instanceof MasterApi.Greeting it
                ? new MasterApi.Greeting(
                    it.clusterId(),
                    "0.7.0",
                    it.leader(),
                    it.term(),
                    it.generation(),
                    it.newestForgetting(),
                    it.leaseTtlNanos(),
                    it.chunkBytes(),
                    it.replication(),
                    it.smallFiles(),
                    it.fileDetails(),
                    it.featureLevel(),
                    it.clientRack())
                : value)
        : answer;
  }

  private static Object[] withoutNames(Object[] arguments) {
    return arguments[0] instanceof KeyVersions.Query query && !query.names().isEmpty()
        ? new Object[] {KeyVersions.Query.find(query.path(), query.version())}
        : arguments;
  }

  /** The master would do this itself at the end of a dead gateway's session. */
  private static boolean discardsPut(String method, Object[] arguments) {
    return method.equals("delete")
        && ((FilePath) arguments[1]).name().startsWith(FilePath.HIDDEN_PREFIX);
  }
}
