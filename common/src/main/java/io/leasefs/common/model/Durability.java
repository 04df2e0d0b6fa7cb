package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.util.Locale;

/** When a file's data is on the disks of its replicas (protocol, section 6). */
public enum Durability {
  /** Within a few seconds. Until then, acknowledged writes survive only the crash of a process. */
  REPLICATED,
  /** Before any write is acknowledged. */
  SYNCED,
  /** Before an upload, a close or a record append reports success. This is the default. */
  ON_CLOSE;

  /** The name in commands and settings, such as {@code on-close}. */
  public String text() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Reads a {@link #text}, or throws INVALID_ARGUMENT. */
  public static Durability parse(String text) {
    for (Durability durability : values()) {
      if (durability.text().equals(text)) {
        return durability;
      }
    }
    throw invalid("unknown durability '" + text + "'", "write on-close, synced or replicated");
  }

  /**
   * The durability of such a file's chunks. They have no {@code ON_CLOSE}, because its writers ask
   * for the fsyncs in their frames.
   */
  public Durability ofChunks() {
    return this == SYNCED ? SYNCED : REPLICATED;
  }

  /** The durability that a new file gets if it asks for this one at that level. */
  public Durability at(FeatureLevel level) {
    return level.has(Feature.SYNC_ON_CLOSE) ? this : ofChunks();
  }
}
