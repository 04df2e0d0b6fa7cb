package io.leasefs.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.table.AdminRpcs;
import io.leasefs.proto.v1.EventsRequest;
import io.leasefs.server.events.EventLog;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A released client fails on an unknown kind of event, and takes an empty page for the end. */
class OlderEventReaderTest {
  private final EventLog log = new EventLog(new ServerId("m1"), () -> 0, () -> 0, 100, _ -> {});

  @Test
  void pagesOfUnknownKindsAreSkipped() {
    for (EventKind kind :
        List.of(
            EventKind.CLIENT_EVICTED,
            EventKind.REMOVAL_REFUSED,
            EventKind.LOCK_GRANTED,
            EventKind.DELEGATION_GRANTED,
            EventKind.SNAPSHOT_BEGUN,
            EventKind.MASTER_READY)) {
      log.record(kind, Optional.empty(), Optional.empty(), 0, Map.of());
    }
    var request = EventsRequest.newBuilder().setLimit(1);
    try (Servers servers = new Servers("test-server", 1);
        Channels channels = new Channels("test-client", 1)) {
      var server =
          new MasterServer(
              onlyEvents(MasterApi.class),
              onlyEvents(AdminApi.class),
              onlyEvents(ClusterApi.class));
      ServerAddress address = servers.listen(new ServerAddress("127.0.0.1", 0), server);
      var master = new RemoteMaster(channels, address, TimeUnit.SECONDS.toNanos(20));

      assertThat(kinds(master, request)).containsExactly(EventKind.MASTER_READY);
      assertThat(kinds(master, request.setSnapshotEvents(true)))
          .containsExactly(EventKind.SNAPSHOT_BEGUN);
      assertThat(kinds(master, request.setClientLeaseEvents(true)))
          .containsExactly(EventKind.LOCK_GRANTED);
      assertThat(kinds(master, request.setRemovalEvents(true)))
          .containsExactly(EventKind.REMOVAL_REFUSED);
      assertThat(kinds(master, request.setEvictionEvents(true)))
          .containsExactly(EventKind.CLIENT_EVICTED);
    }
  }

  private static List<EventKind> kinds(RemoteMaster master, EventsRequest.Builder request) {
    return AdminRpcs.EVENTS.call(master.calls(), request.build()).join().stream()
        .map(ClusterEvent::kind)
        .toList();
  }

  private <T> T onlyEvents(Class<T> api) {
    return api.cast(
        Proxy.newProxyInstance(
            api.getClassLoader(),
            new Class<?>[] {api},
            (_, _, arguments) ->
                CompletableFuture.completedFuture(
                    log.after((long) arguments[0], (int) arguments[1]))));
  }
}
