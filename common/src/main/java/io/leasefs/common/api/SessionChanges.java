package io.leasefs.common.api;

import io.leasefs.common.lease.LeaseDigest;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.SessionId;
import java.util.List;

/**
 * Brings a chunkserver's list of live sessions up to date (protocol, section 2). It applies to any
 * list whose watermark is at least {@code since}.
 *
 * @param since the watermark that the server has reported; with 0, {@code begun} is the whole list
 * @param watermark all sessions below this id have ended, except those in the resulting list
 * @param begun the live sessions with ids from {@code since} on, ascending
 * @param ended the sessions with lower ids that have ended meanwhile, as far as the master
 *     remembers
 * @param digest the sum of {@link #digestOf} over all live sessions
 */
public record SessionChanges(
    long since, long watermark, List<SessionId> begun, List<SessionId> ended, long digest) {
  /** One session's term of the digest. */
  public static long digestOf(SessionId session) {
    return LeaseDigest.of(new ChunkHandle(0), 0, session.value());
  }
}
