package io.leasefs.chunkserver.store;

import java.io.IOException;

/** A journal's header cannot be read, so the identity of its replica is unknown. */
final class UnreadableJournalException extends IOException {
  UnreadableJournalException(String message) {
    super(message);
  }
}
