package io.leasefs.master.gc;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Why the master removes a replica. {@link RemovalGate} demands a proof for each reason. */
public enum RemovalReason {
  // A learner leaves the log.
  FAILED_COPY("a copy that will not be finished"),
  UNNEEDED_COPY("not needed any more"),

  // A member of a sealed chunk leaves the log. Its replica becomes an orphan.
  DAMAGED("damaged"),
  INCOMPLETE("it lacks what was stored"),
  REPLACED("replaced"),
  MOVED("moved away"),
  EXCESS("one more than the replication factor"),
  INCOMPLETE_BLOCKS_REPAIR("it lacks what was stored"),
  EXCESS_BLOCKS_REBUILD("its stripe needs the server"),
  REPLACED_IN_PART("replaced in part"),

  // A copy may overwrite a member on the same server.
  MEMBER_BLOCKS_WRITES("writes need its server"),
  REBUILT_IN_PLACE("no other server can take the rebuilt member"),

  // A stripe takes the place of replicas, or the reverse.
  ENCODED("a stripe protects the chunk"),
  STRIPE_DISSOLVED("its chunks are replicated again"),
  STRIPE_UNUSED("all its files are deleted"),

  // An orphan of a chunk that is in the log is deleted.
  FORMER_REPLICA("other replicas have taken its place"),
  OBSOLETE_REPLICA("it is outdated or damaged"),
  SPARE_ORPHAN("repair needs its server, and another orphan remains"),
  ORPHAN_BLOCKS_REPAIR("repair needs its server"),
  ORPHAN_BLOCKS_WRITES("writes need its server"),
  ORPHAN_BLOCKS_COPY("it prevents a copy that writes need"),

  // A replica of a chunk that is not in the log is deleted.
  PURGED("its files are deleted"),
  ABANDONED("its reservation has ended"),
  QUARANTINE_EXPIRED("its quarantine has ended"),
  UNKNOWN_BLOCKS_DRAIN("it keeps a disk from draining"),

  /** An operator deletes a replica that is in quarantine. */
  OPERATOR("an operator has deleted it");

  private final String text;
  private final String label = name().toLowerCase(Locale.ROOT);

  RemovalReason(String text) {
    this.text = text;
  }

  public static List<String> labels() {
    return Stream.of(values()).map(RemovalReason::label).toList();
  }

  /** The words that events show. */
  public String text() {
    return text;
  }

  /** The name in metrics and in the simulator's summary. */
  public String label() {
    return label;
  }
}
