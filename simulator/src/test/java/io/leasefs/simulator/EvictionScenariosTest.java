package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Durability;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.world.ChunkNode;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A client is evicted while a second one keeps their file's chunk open. */
class EvictionScenariosTest {
  private static final ClientKey KEY = new ClientKey(7);

  @AutoClose private final Script script = new Script(1, 4, Durability.REPLICATED, false);
  private final Script.Writer victim = script.evictableWriter(1, KEY);
  private final Script.Writer other = script.writer(2);

  private Host primary() {
    return script.primary(script.chunk()).host();
  }

  private void evict() {
    script.admin(admin -> admin.evictClient(Clients.eviction(KEY).build()));
    script.until(
        20 * SECOND,
        "the eviction",
        () -> script.world.state().read(view -> view.evicted().isFinished(KEY)));
  }

  @Test
  void lateFrameIsRefusedByAPrimaryThatWasCutOffFromTheMaster() {
    victim.appendAndWait(SECOND);
    Host primary = primary();
    script.world.network().clog(script.clientHost(1), primary);
    Script.Appended late = victim.append(100);
    script.clientHost(1).freeze();
    script.cut(primary, script.world.masters().first());

    evict();
    script.world.network().unclog(script.clientHost(1), primary, false);
    script.pass(100 * MILLI);
    script.heal();

    script.until(30 * SECOND, "an answer", late::isAnswered);
    assertThat(late.failure).isEqualTo(ErrorCode.FENCED);
    assertThat(other.appendAndWait(10 * SECOND).place().fileOffset()).isEqualTo(300);
  }

  @Test
  void writeThatThePrimaryHasOrderedIsDecidedBeforeTheEvictionEnds() {
    victim.appendAndWait(SECOND);
    script.world.network().clog(primary(), script.secondaries(script.chunk()).getFirst().host());
    Script.Appended inFlight = victim.append(100);
    script.pass(10 * MILLI);
    script.clientHost(1).freeze();

    evict();
    script.heal();

    script.until(30 * SECOND, "an answer", inFlight::isAnswered);
    assertThat(other.appendAndWait(10 * SECOND).place().fileOffset())
        .isEqualTo(inFlight.isAcknowledged() ? 400 : 300);
  }

  @Test
  void writeThatTheClientAbandonedByClosingIsDecidedToo() {
    victim.appendAndWait(SECOND);
    script.world.network().clog(primary(), script.secondaries(script.chunk()).getFirst().host());
    long version = script.chunk().active().version();
    victim.append(100);
    script.pass(10 * MILLI);
    victim.close();

    evict();

    assertThat(script.chunk().active().version()).isGreaterThan(version);
  }

  @Test
  void evictionWaitsForASilentServerEvenIfTheClientHasNoFileOpenThere() {
    victim.appendAndWait(SECOND);
    ChunkNode silent =
        script.world.chunkServers().nodes().stream()
            .filter(node -> script.chunk().active().memberAt(node.id()).isEmpty())
            .findFirst()
            .orElseThrow();
    script.cut(silent.host(), script.world.masters().first());

    evict();

    assertThat(script.liveServers()).isEqualTo(3);
  }
}
