package io.leasefs.console;

import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.lease.LeaseHistory.Tenure;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The leases of one file, and the gaps in which it could not be written. */
record Lane(FilePath path, List<Bar> bars, List<Gap> gaps) {
  /** One lease. {@code to} is empty while it is held, and {@code lost} unless its holder failed. */
  record Bar(
      ChunkHandle chunk,
      ServerId holder,
      long version,
      long from,
      Optional<Long> to,
      String how,
      Optional<Long> lost,
      Optional<Expiry> expiry,
      Optional<Revocations.Revocation> revoked) {}

  /** When a lease ends without another renewal, for its holder and for the master. */
  record Expiry(long holder, long master) {}

  /** An outage. {@code to} is empty while it lasts. */
  record Gap(
      long from,
      Optional<Long> to,
      ServerId before,
      Optional<ServerId> after,
      boolean sameChunk,
      boolean failure) {}

  /** Builds a lane from the tenures of a file's chunks, in file order. */
  static Lane of(
      FilePath path,
      List<Tenure> tenures,
      Renewals renewals,
      Revocations revocations,
      LeaseTerms terms,
      long now) {
    List<Bar> bars = new ArrayList<>();
    List<Gap> gaps = new ArrayList<>();
    for (int i = 0; i < tenures.size(); i++) {
      Tenure tenure = tenures.get(i);
      bars.add(
          new Bar(
              tenure.chunk(),
              tenure.holder(),
              tenure.version(),
              tenure.fromMillis(),
              tenure.endMillis(),
              tenure.how(),
              tenure.lostMillis(),
              expiry(tenure, renewals, terms, now),
              revocations.of(tenure)));
      (i + 1 < tenures.size() ? gapBetween(tenure, tenures.get(i + 1)) : gapAfter(tenure))
          .ifPresent(gaps::add);
    }
    return new Lane(path, bars, gaps);
  }

  /** The end of its last lease or gap, or {@link Long#MAX_VALUE} while one is ongoing. */
  long lastActive() {
    return Stream.concat(bars.stream().map(Bar::to), gaps.stream().map(Gap::to))
        .mapToLong(to -> to.orElse(Long.MAX_VALUE))
        .max()
        .orElse(0);
  }

  private static Optional<Gap> gapBetween(Tenure before, Tenure after) {
    return LeaseHistory.outage(before, after)
        .map(outage ->
            new Gap(
                outage.fromMillis(),
                Optional.of(outage.toMillis()),
                before.holder(),
                Optional.of(after.holder()),
                before.chunk().equals(after.chunk()),
                before.lostMillis().isPresent()));
  }

  private static Optional<Gap> gapAfter(Tenure last) {
    return LeaseHistory.interruptedSince(last)
        .map(from ->
            new Gap(
                from,
                Optional.empty(),
                last.holder(),
                Optional.empty(),
                /* sameChunk= */ true,
                last.lostMillis().isPresent()));
  }

  /** Present for a lease that is still held or that ran its full time. */
  private static Optional<Expiry> expiry(
      Tenure tenure, Renewals renewals, LeaseTerms terms, long now) {
    if (tenure.endMillis().isPresent() && tenure.lostMillis().isEmpty()) {
      return Optional.empty();
    }
    return tenure
        .heardMillis()
        .or(() -> renewals.last(tenure.holder(), tenure.lostMillis().orElse(now)))
        .filter(heard -> heard >= tenure.fromMillis() - terms.evidenceNanos() / 1_000_000)
        .map(heard ->
            new Expiry(
                heard + terms.holderEnd(0) / 1_000_000,
                heard + terms.grantorValidityNanos() / 1_000_000))
        .filter(expiry -> expiry.holder() <= tenure.endMillis().orElse(Long.MAX_VALUE));
  }
}
