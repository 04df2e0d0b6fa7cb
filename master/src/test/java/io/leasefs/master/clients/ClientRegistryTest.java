package io.leasefs.master.clients;

import static io.leasefs.master.clients.ClientRegistry.MAX_BRIEF;
import static io.leasefs.master.clients.ClientRegistry.MAX_LASTING;
import static io.leasefs.master.clients.ClientRegistry.RETENTION_NANOS;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_ACTIVE;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_CLOSED;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_SILENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.master.clients.ClientRegistry.Entry;
import io.leasefs.master.clients.ClientRegistry.Origin;
import io.leasefs.proto.v1.AnnounceRequest;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ClientRegistryTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Origin ALICE = new Origin("alice", "10.0.0.1");
  private static final ClientKey ONE = new ClientKey(1);
  private static final ClientDescription MOUNT =
      new ClientDescription("web1", 7, "root", "mount", "/mnt", "0.7.0", 1_000);

  private final ClientRegistry registry = new ClientRegistry();

  private long announce(long key, long now) {
    return registry.announced(announcement(key).build(), ALICE, now);
  }

  private static AnnounceRequest.Builder announcement(long key) {
    return AnnounceRequest.newBuilder().setClient(key).setDescription(ClientsCodec.toProto(MOUNT));
  }

  private Entry one(long now) {
    return registry.find(ONE, now).orElseThrow();
  }

  @Test
  void aFloodOfCommandsDisplacesNoMount() {
    LongStream.range(0, 20_000).forEach(key -> announce(key, 0));
    for (long key = 100_000; key < 200_000; key++) {
      registry.greeted(new ClientKey(key), MOUNT, ALICE, SECOND);
    }
    assertThat(registry.size()).isEqualTo(20_000 + MAX_BRIEF);
    assertThat(LongStream.range(0, 20_000))
        .allMatch(key -> registry.find(new ClientKey(key), SECOND).isPresent());
  }

  @Test
  void manyClientsAnnounceThemselvesLessOften() {
    assertThat(announce(0, 0)).isEqualTo(5 * SECOND);
    LongStream.range(0, 20_000).forEach(key -> announce(key, 0));
    assertThat(announce(1, 0)).isEqualTo(40 * SECOND);
    assertThat(one(119 * SECOND).state(119 * SECOND)).isEqualTo(CLIENT_STATE_ACTIVE);
  }

  @Test
  void inAFullRegistryOnlySilentClientsGiveWay() {
    LongStream.rangeClosed(1, 2 * MAX_LASTING).forEach(key -> announce(key, 0));
    assertThat(registry.size()).isEqualTo(MAX_LASTING + MAX_BRIEF);
    assertThat(registry.find(ONE, 0)).isPresent();
    announce(0, 16 * SECOND);
    assertThat(registry.find(ONE, 16 * SECOND)).isEmpty();
  }

  @Test
  void aClientBecomesSilentAndIsThenForgotten() {
    announce(1, 0);
    assertThat(one(14 * SECOND).state(14 * SECOND)).isEqualTo(CLIENT_STATE_ACTIVE);
    assertThat(one(15 * SECOND).state(15 * SECOND)).isEqualTo(CLIENT_STATE_SILENT);
    assertThat(registry.find(ONE, RETENTION_NANOS)).isEmpty();
    announce(2, RETENTION_NANOS);
    assertThat(registry.size()).isOne();
  }

  @Test
  void renewalsKeepTheDescriptionAndItsAge() {
    announce(1, 0);
    for (long now = 0; now <= 3 * SECOND; now += 1_500_000) {
      registry.renewed(ONE, ALICE, SECOND, now);
    }
    assertThat(one(3 * SECOND).descriptionAt(3 * SECOND)).isEqualTo(MOUNT.after(3_000));
  }

  @Test
  void aLateRenewalDoesNotReviveAClosedClient() {
    registry.announced(announcement(1).setClosing(true).build(), ALICE, 0);
    registry.renewed(ONE, ALICE, SECOND, 1);
    assertThat(one(2).state(2)).isEqualTo(CLIENT_STATE_CLOSED);
  }

  @Test
  void anotherIdentityCannotChangeAnEntry() {
    announce(1, 0);
    Entry before = one(0);
    registry.announced(announcement(1).setClosing(true).build(), new Origin("bob", "10.0.0.2"), 1);
    assertThat(one(1)).isEqualTo(before);
  }

  @Test
  void longTextsAreShortenedBetweenCharacters() {
    String faces = "😀".repeat(10_000);
    var said = new ClientDescription(faces, -1, faces, faces, faces, faces, Long.MAX_VALUE);
    String name = "😀".repeat(30) + "...";
    assertThat(said)
        .isEqualTo(
            new ClientDescription(
                name, 0, name, name, "😀".repeat(98) + "...", name, said.ageMillis()));
    assertThat(said.detail()).hasSize(199).doesNotContain("\ud83d.");
    assertThat(said.after(1).ageMillis() * 1_000_000).isPositive();
  }
}
