package io.leasefs.chunkserver.store.journal;

import java.io.IOException;

/** A journal's header cannot be read, so the identity of its replica is unknown. */
public final class UnreadableJournalException extends IOException {
  public UnreadableJournalException(String message) {
    super(message);
  }
}
