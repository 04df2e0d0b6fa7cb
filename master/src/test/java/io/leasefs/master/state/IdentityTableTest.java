package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.log.LockUpdate;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.IdentityTable.SessionKind;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IdentityTableTest {
  private static final Optional<Identity> ETL = Optional.of(new Identity("etl", Role.USER));
  private static final Optional<Identity> ANALYST =
      Optional.of(new Identity("analyst", Role.ADMIN));
  private static final long TTL = 1_000_000_000;

  private MetadataState state = new MetadataState();

  private OperationResult apply(Operation operation) {
    return state.apply(
        state.lastApplied() + 1, 1, OperationCodec.decode(OperationCodec.encode(operation)));
  }

  private OperationResult request(long client, Optional<Identity> caller) {
    var call =
        new Operation.ClientCall(
            new RequestId(new ClientId(0, client), 1, 1, 0), TTL, 1, caller, false, false);
    return apply(
        new Operation.ChangePath(call, FilePath.ROOT, new PathChange.Mkdir(true, 0755), 0));
  }

  private SessionId open(SessionKind kind) {
    OperationResult result =
        switch (kind) {
          case WRITE -> request(state.lastApplied(), ETL);
          case LOCK ->
              apply(new Operation.OpenLockSession("job", TTL, false, ETL, Optional.empty()));
          case CACHE ->
              apply(new Operation.OpenCacheSession(1, new ClientId(1, 1), "job", TTL, ETL, false));
        };
    assertThat(result.isApplied()).isTrue();
    return new SessionId(state.lastApplied());
  }

  private void restart() throws IOException {
    var out = new ByteArrayOutputStream();
    Checkpoint.write(state, out);
    state = Checkpoint.read(new ByteArrayInputStream(out.toByteArray()));
    state.invariant();
  }

  @ParameterizedTest
  @CsvSource({"WRITE,20000", "LOCK,20000", "CACHE,1024"})
  void sessionsAreOwnedAndLimitedAcrossACheckpoint(SessionKind kind, int limit) throws IOException {
    SessionId first = open(kind);
    for (int i = 1; i < limit; i++) {
      state.identities().checkRoom(kind, ETL);
      open(kind);
    }
    restart();
    assertThat(state.identities().owner(first)).contains("etl");
    assertThatThrownBy(() -> state.identities().checkRoom(kind, ETL))
        .hasMessageContaining("limit of " + limit);
    state.identities().checkRoom(kind, ANALYST);

    apply(
        switch (kind) {
          case WRITE -> new Operation.EndSessions(1, List.of(first), 0);
          case LOCK -> new Operation.UpdateLocks(1, List.of(new LockUpdate.EndSession(first)), 0);
          case CACHE -> new Operation.EndCacheSessions(List.of(first), false);
        });
    assertThat(state.identities().owner(first)).isEmpty();
    state.identities().checkRoom(kind, ETL);
  }

  @Test
  void clientIdKeepsItsOwnerUntilItIsForgotten() throws IOException {
    OperationResult result = request(7, ETL);
    apply(new Operation.EndSessions(1, List.of(new SessionId(1)), 0));
    restart();
    assertThatThrownBy(request(7, ANALYST)::valueOrThrow).hasMessageContaining("does not belong");
    assertThat(request(7, ETL)).isEqualTo(result);
    apply(new Operation.ForgetClients(1, state.lastApplied()));
    state.invariant();
  }

  @Test
  void revocationsSurviveACheckpoint() throws IOException {
    apply(new Operation.SetRevoked("etl", true, 10));
    apply(new Operation.SetRevoked("analyst", true, 20));
    apply(new Operation.SetRevoked("etl", true, 30));
    apply(new Operation.SetRevoked("analyst", false, 40));
    restart();
    var list = state.identities().revoked(0);
    assertThat(list.entries()).containsExactly(new IdentityApi.Revocation("etl", 10));
    assertThat(state.identities().revoked(list.version()).entries()).isEmpty();
  }
}
