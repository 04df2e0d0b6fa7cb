package io.leasefs.tools.torture;

/** Something that a process uses, and that must level off in a long run. */
public enum Resource {
  HEAP("heapMib", "live heap (MiB)", Rule.GROWTH, 4),
  NATIVE("nativeMib", "native memory (MiB)", Rule.GROWTH, 16),
  THREADS("threads", "threads", Rule.GROWTH, 5),
  DESCRIPTORS("descriptors", "descriptors", Rule.GROWTH, 5),
  OUTPUT("outputMib", "log output (MiB)", Rule.GROWTH, 4),
  JOURNALS("journalsMib", "journals (MiB)", Rule.GROWTH, 4),

  /** Two intervals of 16 MiB, with the entries' headers, partly used segments and checkpoints. */
  RAFT_LOG("raftLogMib", "Raft log, checkpoints (MiB)", Rule.SIZE, 64),

  /** The file starts over at 64 MiB. */
  EVENTS("eventsMib", "events (MiB)", Rule.SIZE, 65),

  /** Ten files, each of which is rotated soon after 10 MiB. */
  AUDIT("auditMib", "audit log (MiB)", Rule.SIZE, 110);

  /** What the limit applies to. */
  enum Rule {
    /** The growth from one quarter of the samples to the next. */
    GROWTH,

    /** Every sample. Such a log grows until it is cut back, which can take hours. */
    SIZE
  }

  private final String key;
  private final String label;
  private final Rule rule;
  private final int limit;

  Resource(String key, String label, Rule rule, int limit) {
    this.key = key;
    this.label = label;
    this.rule = rule;
    this.limit = limit;
  }

  /** Its name in JSON. */
  public String key() {
    return key;
  }

  /** Its name in text, with the unit. */
  public String label() {
    return label;
  }

  Rule rule() {
    return rule;
  }

  int limit() {
    return limit;
  }
}
