package io.leasefs.master.cache.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.state.CacheSessionEntry;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CacheLeaseTableTest {
  private static final long TTL = 1_000_000_000;
  private static final LeaseTerms TERMS = LeaseTerms.ofTtl(TTL);
  private static final FilePath A = new FilePath("/a");

  private final CacheLeaseTable table =
      new CacheLeaseTable(TERMS, 3_000, _ -> {}, new DelegationTable.Listener() {});

  @Test
  void aSubtreeExcludesSiblingsWithTheSamePrefix() {
    CacheHolder holder = open(1, 10);
    List.of("/", "/a", "/a.b", "/a/b", "/a0")
        .forEach(path -> table.grant(holder, new FilePath(path)));
    table.revoke(List.of(new Scope(A, true)), _ -> false, () -> true);
    assertThat(holder.send(0, 0)).containsExactly(A, A.child("b"));
  }

  @Test
  void aHolderThatRenewsWithoutAcknowledgingExpires() {
    CacheHolder holder = open(1, 10);
    table.grant(holder, A);
    table.revoke(List.of(new Scope(A, false)), _ -> false, () -> true);
    holder.send(0, 0);
    assertThat(table.renew(holder, 0, TTL / 2)).isFalse();
    assertThatThrownBy(() -> table.renew(holder, 2, TTL / 2)).hasMessageContaining("1 were sent");
    assertThat(table.holders().firstExpired(TERMS.grantorValidityNanos() - 1)).isNull();
    assertThat(table.holders().firstExpired(TERMS.grantorValidityNanos())).isSameAs(holder);
  }

  @Test
  void aFullTableTakesLeasesFromTheLargestHolder() {
    CacheHolder large = open(1, 1_000);
    CacheHolder small = open(2, 1_000);
    for (int i = 0; i < 12; i++) {
      assertThat(table.grant(large, A.child("" + i))).isTrue();
    }
    assertThat(table.grant(small, A)).isFalse();
    assertThat(large.send(0, 0)).containsExactly(A.child("0"));
    table.renew(large, 1, 0);
    assertThat(table.grant(small, A)).isTrue();
    table.remove(large);
    assertThat(table.leaseCount()).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({"30000, 100000000", "100000, 7000000"})
  void aHolderThatScansAcknowledgesItsEvictionsInBatches(int maxLeases, long maxBytes) {
    table.limitLeaseBytes(maxBytes);
    CacheHolder holder = open(1, maxLeases);
    int renewals = 0;
    for (int i = 0; i < 60_000; i++) {
      table.grant(holder, A.child("" + i));
      if (!holder.send(holder.acknowledged(), 0).isEmpty()) {
        table.renew(holder, holder.sent(), 0);
        renewals++;
      }
    }
    assertThat(renewals).isBetween(100, 130);
    assertThat(table.leaseCount()).isBetween(29_000, 30_000);
  }

  @Test
  void aSilentHolderGetsAtMostTwiceItsLimit() {
    CacheHolder holder = open(1, 2);
    for (int i = 0; i < 10; i++) {
      table.grant(holder, A.child("" + i));
    }
    assertThat(table.leaseCount()).isEqualTo(4);
    assertThat(holder.send(0, 0)).containsExactly(A.child("0"), A.child("1"));
  }

  @Test
  void aReleaseEndsLeasesWithoutRevocationsUnlessItIsLate() {
    CacheHolder holder = open(1, 10);
    table.grant(holder, A);
    table.release(holder, 2, List.of(A));
    assertThat(table.leaseCount()).isZero();
    assertThat(holder.revocations()).isZero();

    table.grant(holder, A);
    table.release(holder, 2, List.of(A));
    table.release(holder, 4, List.of());
    table.release(holder, 3, List.of(A));
    assertThat(table.leaseCount()).isEqualTo(1);
  }

  private CacheHolder open(int id, int maxLeases) {
    return table
        .holders()
        .open(
            new CacheSessionEntry(
                new SessionId(id), new ClientId(0, id), "test", TTL, Optional.empty()),
            maxLeases,
            0);
  }
}
