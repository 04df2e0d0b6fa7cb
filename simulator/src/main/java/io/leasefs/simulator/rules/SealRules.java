package io.leasefs.simulator.rules;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.ClusterView.Version;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Checks that a chunk is sealed early only if none of its overwrites is uncommitted (protocol
 * section 4). An overwrite is a WRITE or TRUNCATE.
 *
 * <p>An early seal does not wait for the old primary's lease to end, so that primary may still
 * serve reads. If the sealed chunk included an overwrite that the primary has not committed, the
 * two would return different bytes. There are two rules: a replica must tell the master of such an
 * overwrite ({@link #answers}), and the master must then wait for the lease ({@link #applied}).
 */
public final class SealRules {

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
      TreeSet<Long> serials = overwrites.computeIfAbsent(version, _ -> new TreeSet<>());
      if (serials.add(forward.mutation().serial())) {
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
    boolean claimsNone =
        answer.certainty() == Heartbeat.Certainty.CERTAIN && !answer.overwritesAboveCommitted();
    boolean hasOne = firstOverwriteAbove(version, answer.committedSerial()) <= answer.lastSerial();
    if (claimsNone && hasOne) {
      loop.violated("I8", server + " has an overwrite pending, and answers " + answer);
    }
  }

  /** Called when the masters have applied an operation. */
  void applied(Operation operation, StateView view) {
    if (operation instanceof Operation.SealChunk seal && isLeased(seal.chunk(), view)) {
      checkEarlySeal(seal);
    }
  }

  private static boolean isLeased(ChunkHandle chunk, StateView view) {
    return view.chunk(chunk).flatMap(ChunkEntry::lease).isPresent();
  }

  /** The sealed chunk includes each earlier version's mutations up to the start of the next one. */
  private void checkEarlySeal(Operation.SealChunk seal) {
    List<VersionStart> history =
        histories.getOrDefault(new Version(seal.chunk(), seal.version()), List.of());
    long committedSerial = committed.getOrDefault(seal.chunk(), 0L);
    for (int i = 1; i < history.size(); i++) {
      Version earlier = new Version(seal.chunk(), history.get(i - 1).version());
      long uncommitted = firstOverwriteAbove(earlier, committedSerial);
      if (uncommitted < history.get(i).firstSerial()) {
        loop.violated(
            "I8",
            seal
                + " passes the gate with overwrite "
                + uncommitted
                + " above committed "
                + committedSerial);
      }
    }
  }

  /** Returns {@code Long.MAX_VALUE} if the version has none. */
  private long firstOverwriteAbove(Version version, long serial) {
    TreeSet<Long> serials = overwrites.get(version);
    Long first = serials == null ? null : serials.higher(serial);
    return first == null ? Long.MAX_VALUE : first;
  }
}
