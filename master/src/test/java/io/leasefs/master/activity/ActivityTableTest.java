package io.leasefs.master.activity;

import static io.leasefs.common.rpc.codec.ActivityCodec.toProto;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientWaits;
import io.leasefs.common.api.Load;
import io.leasefs.common.api.Wait;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.ActivityReportProto;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.LoadProto;
import io.leasefs.proto.v1.NamedLoadProto;
import io.leasefs.proto.v1.ServerWaitProto;
import io.leasefs.proto.v1.TimeSpentProto;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ActivityTableTest {
  private static final long SECOND = 1_000_000_000L;

  private long now;
  private int steps;
  private final ActivityTable table =
      new ActivityTable(
          new Clock() {
            @Override
            public long nanos() {
              return now;
            }

            @Override
            public long wallMillis() {
              return 0;
            }
          });

  @Test
  void twentyThousandMountsStayBoundedAndTheBusiestIsFound() {
    for (int mount = 0; mount < 20_000; mount++) {
      Map<FilePath, Load> directories = new HashMap<>();
      for (int i = 0; i < ActivityReport.MAX_DIRECTORIES; i++) {
        directories.put(new FilePath("/home/user" + mount + "/d" + i), operations(2));
      }
      if (mount == 19_999) {
        directories.put(new FilePath("/scratch/job"), operations(20_000));
      }
      table.report("", id(mount), report(1, 2 * SECOND, false, directories));
    }
    assertThat(table.detailBytes()).isLessThan(ActivityTable.MAX_DETAIL_BYTES);

    GetActivityResponse sample = sample(busiest(Integer.MAX_VALUE), Optional.empty());
    assertThat(steps).isGreaterThan(20_000 / ActivitySurvey.STEP_ROWS);
    assertThat(sample.getActiveClients()).isEqualTo(20_000);
    assertThat(sample.getTotal().getOperations()).isEqualTo(20_000 * 16 + 10_000);
    assertThat(sample.getClientsList()).hasSize(Activity.MAX_ROWS);
    assertThat(sample.getClientsList().getFirst().getClient()).isEqualTo(19_999);
    assertThat(sample.getClientsList().getFirst().getReported().getDirectory())
        .isEqualTo("/scratch/job");
    assertThat(sample.getDirectoriesList().subList(0, 2))
        .extracting(NamedLoadProto::getName)
        .containsExactly("/home", "/scratch/job");

    now += 60 * SECOND;
    for (int i = 0; i < 6_000; i++) {
      table.report("", id(-1), report(i, SECOND, false, Map.of()));
    }
    assertThat(table.size()).isEqualTo(1);
    assertThat(table.detailBytes()).isZero();
  }

  @Test
  void oneUsersInventedClientsLeaveRoomForOthers() {
    ActivityReport large = report(1, SECOND, false, Map.of(path("x".repeat(250)), operations(1)));
    for (int i = 0; i < ActivityTable.MAX_CLIENTS; i++) {
      table.report("mallory", id(i), large);
    }
    assertThat(table.size()).isEqualTo(ActivityTable.MAX_CLIENTS / 2);

    table.report("alice", id(-1), large);
    assertThat(sample(busiest(5), user("alice")).getDirectoriesList())
        .extracting(NamedLoadProto::getName)
        .containsExactly("/" + "x".repeat(250));
  }

  @Test
  void aReportUnderAnotherUsersKeyStaysWithItsSender() {
    table.report("alice", id(1), report(1, SECOND, false, Map.of(path("a"), operations(1))));
    table.report("mallory", id(1), report(9, SECOND, true, Map.of(path("m"), operations(50))));

    assertThat(sample(busiest(5), user("alice")).getTotal()).isEqualTo(toProto(operations(1)));
    var asked = busiest(5).toBuilder().setUser("alice").build();
    assertThat(sample(asked, user("mallory")).getClientsList()).isEmpty();
    assertThat(sample(asked, Optional.of(new Identity("root", Role.ADMIN))).getTotal())
        .isEqualTo(toProto(operations(1)));
  }

  @Test
  void aHugeOrSenselessReportIsCutToSize() {
    var load =
        LoadProto.newBuilder()
            .setOperations(Double.NaN)
            .setReadBytes(Double.POSITIVE_INFINITY)
            .setWrittenBytes(-1);
    var proto = ActivityReportProto.newBuilder().setSpanNanos(Long.MIN_VALUE).setTotal(load);
    for (int i = 0; i < 1_000; i++) {
      String name = i % 2 == 0 ? "/d" + i + "/x".repeat(1_000) : "../" + i;
      proto.addDirectories(NamedLoadProto.newBuilder().setName(name).setLoad(load));
      proto.addAccessKeys(NamedLoadProto.newBuilder().setName(name).setLoad(load));
      proto.getWaitsBuilder().addChunkServers(ServerWaitProto.newBuilder().setAddress(name));
    }
    table.report("", id(1), ActivityCodec.toModel(proto.build()));

    assertThat(table.detailBytes()).isLessThan(20_000);
    LoadProto total = sample(busiest(5), Optional.empty()).getTotal();
    assertThat(total).isEqualTo(toProto(new Load(0, 1e18, 0, 0)));
  }

  /** Commands of three seconds run one after another, and each does 100 operations a second. */
  @Test
  void shortCommandsAddUpToTheirTrueRate() {
    double sum = 0;
    for (int tenth = 0; tenth < 3_000; tenth++, now += SECOND / 10) {
      ClientId command = id(tenth / 30);
      if (tenth % 30 == 19) {
        table.report("", command, report(1, 2 * SECOND, false, Map.of(path("a"), operations(200))));
      } else if (tenth % 30 == 29) {
        table.report("", command, report(2, SECOND, true, Map.of(path("a"), operations(100))));
      }
      sum += sample(busiest(1), Optional.empty()).getTotal().getOperations();
    }
    assertThat(sum / 3_000).isCloseTo(100, withinPercentage(1));
  }

  @Test
  void aRepeatedReportCountsOnceAndThatOfAKilledClientEnds() {
    var waits = new ClientWaits(new Wait(1, 5), Wait.NONE, Map.of());
    var report = new ActivityReport(1, SECOND, false, Load.NONE, Map.of(), Map.of(), waits);
    table.report("", id(1), report);
    table.report("", id(1), report);
    assertThat(sampleOf(1).getTimeSpent().getReported()).isEqualTo(toProto(waits));
    assertThat(sampleOf(1).getActiveClients()).isEqualTo(1);

    now += ClientActivity.STALE_NANOS;
    assertThat(sampleOf(1).getActiveClients()).isZero();
  }

  @Test
  void aClientWithoutReportsHasTheMastersOwnFigures() {
    for (int i = 0; i < 20; i++) {
      CompletableFuture<Boolean> reply = new CompletableFuture<>();
      table.request("", id(1), reply, now);
      now += SECOND / 100;
      table.recalling("", id(1), reply);
      now += SECOND * 4 / 100;
      reply.complete(true);
    }
    now += SECOND;

    GetActivityResponse sample = sampleOf(1);
    assertThat(sample.getUnreportedClients()).isEqualTo(1);
    assertThat(sample.getClientsList().getFirst().hasReported()).isFalse();
    assertThat(sample.getClientsList().getFirst().getRequests())
        .isEqualTo(toProto(new Load(10, 0, 0, 0.5e9)));
    TimeSpentProto time = sample.getTimeSpent();
    assertThat(ActivityCodec.toModel(time.getRecalls())).isEqualTo(new Wait(20, SECOND * 8 / 10));
    assertThat(Activity.masterWait(time)).isEqualTo(new Wait(20, SECOND * 2 / 10));
  }

  private GetActivityResponse sampleOf(long client) {
    return sample(busiest(5).toBuilder().setClient(client).build(), Optional.empty());
  }

  private static GetActivityRequest busiest(int limit) {
    return GetActivityRequest.newBuilder().setLimit(limit).build();
  }

  private GetActivityResponse sample(GetActivityRequest query, Optional<Identity> caller) {
    ActivitySurvey survey = new ActivitySurvey(table, query, caller, _ -> "");
    for (steps = 0; !survey.isDone(); steps++) {
      survey.step(now);
    }
    return survey.finish(_ -> true, _ -> Optional.empty());
  }

  private static ActivityReport report(
      long number, long spanNanos, boolean closing, Map<FilePath, Load> directories) {
    return new ActivityReport(
        number, spanNanos, closing, Load.NONE, directories, Map.of(), ClientWaits.NONE);
  }

  private static Optional<Identity> user(String name) {
    return Optional.of(new Identity(name, Role.USER));
  }

  private static Load operations(int count) {
    return new Load(count, 0, 0, 0);
  }

  private static FilePath path(String name) {
    return FilePath.ROOT.child(name);
  }

  private static ClientId id(long key) {
    return new ClientId(key, 0);
  }
}
