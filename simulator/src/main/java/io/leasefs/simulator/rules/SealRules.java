package io.leasefs.simulator.rules;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Checks from the messages sent that no early seal passes the gate above a WRITE or TRUNCATE that
 * no replica has reported as committed (protocol section 4). Otherwise a read at the old primary
 * could return different bytes from the sealed chunk.
 */
public final class SealRules {
  private record Version(ChunkHandle chunk, long version) {}

  private final EventLoop loop;

  /** Serials of the overwrites that each version's primary has sent down its chain. */
  private final Map<Version, TreeSet<Long>> overwrites = new HashMap<>();

  /** The history that each version's seed has offered, with that version's start at its end. */
  private final Map<Version, List<VersionStart>> histories = new HashMap<>();

  /** The highest committed serial in any answer to a seal. */
  private final Map<ChunkHandle, Long> committed = new HashMap<>();

  private Consumer<ServerId> overwriting = primary -> {};

  SealRules(EventLoop loop) {
    this.loop = loop;
  }

  /** Sets a listener that is called in a primary's task whenever it forwards a new overwrite. */
  public void onOverwrite(Consumer<ServerId> listener) {
    overwriting = listener;
  }

  /** Returns whether the message forwards a WRITE or TRUNCATE down a chain. */
  static boolean isOverwrite(PeerMessage message) {
    return message instanceof PeerMessage.Forward forward
        && (forward.mutation().kind() == MutationKind.WRITE
            || forward.mutation().kind() == MutationKind.TRUNCATE);
  }

  /** Called when a replica sends a message to a peer. */
  void sends(PeerMessage message) {
    if (message instanceof PeerMessage.Forward forward && isOverwrite(forward)) {
      Version version = new Version(forward.chunk(), forward.mutation().version());
      if (overwrites
          .computeIfAbsent(version, v -> new TreeSet<>())
          .add(forward.mutation().serial())) {
        overwriting.accept(forward.chain().getFirst().server());
      }
    } else if (message instanceof PeerMessage.Reconcile offer) {
      histories.putIfAbsent(new Version(offer.chunk(), offer.version()), offer.history());
    }
  }

  /** Checks that a chunkserver's answer to a seal reports its uncommitted overwrites. */
  void answers(ServerId server, Heartbeat.SealAnswer answer) {
    committed.merge(answer.chunk(), answer.committedSerial(), Math::max);
    Version version = new Version(answer.chunk(), answer.accepted());
    if (answer.certainty() == Heartbeat.Certainty.CERTAIN
        && !answer.overwritesAboveCommitted()
        && firstOverwriteAbove(version, answer.committedSerial()) <= answer.lastSerial()) {
      loop.violated("I8", server + " has an overwrite pending, and answers " + answer);
    }
  }

  /** Called when the masters have applied an operation. */
  void applied(Operation operation, Checks.Read now) {
    if (!(operation instanceof Operation.SealChunk seal)
        || now.of(view -> view.chunk(seal.chunk())).flatMap(ChunkEntry::lease).isEmpty()) {
      return;
    }
    List<VersionStart> history =
        histories.getOrDefault(new Version(seal.chunk(), seal.version()), List.of());
    long known = committed.getOrDefault(seal.chunk(), 0L);
    for (int i = 1; i < history.size(); i++) {
      long serial =
          firstOverwriteAbove(new Version(seal.chunk(), history.get(i - 1).version()), known);
      if (serial < history.get(i).firstSerial()) {
        loop.violated(
            "I8", seal + " passes the gate with overwrite " + serial + " above committed " + known);
      }
    }
  }

  private long firstOverwriteAbove(Version version, long serial) {
    TreeSet<Long> serials = overwrites.get(version);
    Long first = serials == null ? null : serials.higher(serial);
    return first == null ? Long.MAX_VALUE : first;
  }
}
