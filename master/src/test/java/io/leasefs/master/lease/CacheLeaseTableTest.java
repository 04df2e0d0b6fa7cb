package io.leasefs.master.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.lease.CacheLeaseTable.Holder;
import io.leasefs.master.lease.CacheLeaseTable.Scope;
import io.leasefs.master.state.CacheSessionEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

class CacheLeaseTableTest {
  private static final long TTL = 1_000_000_000;
  private static final LeaseTerms TERMS = LeaseTerms.ofTtl(TTL);
  private static final FilePath A = new FilePath("/a");

  private final CacheLeaseTable table =
      new CacheLeaseTable(TERMS, 5_000, _ -> {}, new CacheLeaseTable.DelegationListener() {});

  @Test
  void aSubtreeExcludesSiblingsWithTheSamePrefix() {
    Holder holder = open(1, 10);
    List.of("/", "/a", "/a.b", "/a/b", "/a0")
        .forEach(path -> table.grant(holder, new FilePath(path)));
    table.revoke(new Scope(A, true));
    assertThat(table.send(holder, 0, 0)).containsExactly(A, A.child("b"));
  }

  @Test
  void aHolderThatRenewsWithoutAcknowledgingExpires() {
    Holder holder = open(1, 10);
    table.grant(holder, A);
    table.revoke(new Scope(A, false));
    table.send(holder, 0, 0);
    assertThat(table.renew(holder, 0, TTL / 2)).isFalse();
    assertThatThrownBy(() -> table.renew(holder, 2, TTL / 2)).hasMessageContaining("1 were sent");
    assertThat(table.expired(TERMS.grantorValidityNanos() - 1)).isEmpty();
    assertThat(table.expired(TERMS.grantorValidityNanos())).containsExactly(holder);
  }

  @Test
  void aFullTableTakesLeasesFromTheLargestHolder() {
    Holder large = open(1, 1_000);
    Holder small = open(2, 1_000);
    for (int i = 0; i < 12; i++) {
      assertThat(table.grant(large, A.child("" + i))).isTrue();
    }
    assertThat(table.grant(small, A)).isFalse();
    assertThat(table.send(large, 0, 0)).containsExactly(A.child("0"));
    table.renew(large, 1, 0);
    assertThat(table.grant(small, A)).isTrue();
    table.remove(large);
    assertThat(table.leaseCount()).isEqualTo(1);
  }

  @Test
  void aSilentHolderGetsAtMostTwiceItsLimit() {
    Holder holder = open(1, 2);
    for (int i = 0; i < 10; i++) {
      table.grant(holder, A.child("" + i));
    }
    assertThat(table.leaseCount()).isEqualTo(4);
    assertThat(table.send(holder, 0, 0)).containsExactly(A.child("0"), A.child("1"));
  }

  @Test
  void aReleaseEndsLeasesWithoutRevocationsUnlessItIsLate() {
    Holder holder = open(1, 10);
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

  private Holder open(int id, int maxLeases) {
    return table.open(
        new CacheSessionEntry(new SessionId(id), new ClientId(0, id), "test", TTL), maxLeases, 0);
  }
}
