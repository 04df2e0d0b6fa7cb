package io.leasefs.client.meta;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Sends group administration to the leader, with retries. */
final class RoutedMasters implements MastersApi {
  private final RoutedAdmin leader;

  RoutedMasters(RoutedAdmin leader) {
    this.leader = leader;
  }

  @Override
  public CompletableFuture<List<MasterStatus>> list() {
    return ask("list of masters", 0, MastersApi::list);
  }

  @Override
  public CompletableFuture<Void> add(ServerId master, ServerAddress raftAddress) {
    return askSlow("addition of " + master, api -> api.add(master, raftAddress));
  }

  @Override
  public CompletableFuture<Void> remove(ServerId master) {
    return ask("removal of " + master, 0, api -> api.remove(master));
  }

  @Override
  public CompletableFuture<Void> transferLeader(ServerId master) {
    return ask("transfer to " + master, 0, api -> api.transferLeader(master));
  }

  @Override
  public CompletableFuture<Backup> createBackup() {
    return askSlow("backup", MastersApi::createBackup);
  }

  @Override
  public CompletableFuture<ByteBuffer> readBackup(Backup backup, long offset) {
    return ask("backup", 0, api -> api.readBackup(backup, offset));
  }

  /** Finds the leader first, so that a cluster without one fails within the usual timeout. */
  private <T> CompletableFuture<T> askSlow(
      String what, Function<MastersApi, CompletableFuture<T>> request) {
    return leader
        .ask(what, 0, AdminApi::status)
        .thenCompose(status -> ask(what, COPY_WAIT_NANOS, request));
  }

  private <T> CompletableFuture<T> ask(
      String what, long waitNanos, Function<MastersApi, CompletableFuture<T>> request) {
    return leader.ask(what, waitNanos, admin -> request.apply(admin.masters()));
  }
}
