package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A client with a delegation session, which does only what the test tells it to do. */
final class DelegationHolder {
  final ClientId client;
  final Delegating.Session session;

  private final World world;
  private long sequence;
  private long acknowledged;
  private long usedIds;

  /** Like the released clients, it knows neither flushes nor allowances. */
  DelegationHolder(World world, long number) {
    this(world, number, false);
  }

  DelegationHolder(World world, long number, boolean cooperative) {
    this.world = world;
    this.client = new ClientId(number, 1);
    var opened = world.get(world.client.openDelegationSession(client, "mount" + number));
    var older =
        new Caching.Session(
            opened.leases().id(),
            client,
            opened.leases().ttlNanos(),
            0,
            /* cooperative= */ false,
            /* knowsAcls= */ false);
    this.session =
        cooperative ? opened : new Delegating.Session(older, opened.firstId(), opened.time());
  }

  SessionId id() {
    return session.leases().id();
  }

  RequestId request() {
    sequence++;
    return new RequestId(client, sequence, sequence, world.state.newestForgetting());
  }

  boolean obtains(String directory) {
    return world.get(world.client.delegate(session.leases(), new FilePath(directory))).leased();
  }

  DelegationHolder holding(String directory) {
    assertThat(obtains(directory)).as("the delegation of " + directory).isTrue();
    return this;
  }

  Caching.Lookup lookUp(String path) {
    return world.get(world.client.cacheLookup(session.leases(), new FilePath(path), 0));
  }

  /** Renews the session and returns the recalls that it has not acknowledged. */
  List<String> recalls() {
    return world.get(renew()).revoked().stream().map(FilePath::text).toList();
  }

  List<Delegating.Demand> demands() {
    return world.get(renew()).demands();
  }

  Delegating.Allowance allowance(String directory) {
    return world.get(world.client.requestAllowance(session.leases(), new FilePath(directory)));
  }

  /** Acknowledges the recalls. */
  void giveBack() {
    acknowledged += recalls().size();
    var _ = renew();
    world.settle();
  }

  CompletableFuture<Caching.Renewal> renew() {
    return world.client.renewCacheSession(session.leases(), acknowledged, Optional.empty());
  }

  void close() {
    world.get(world.client.closeCacheSession(session.leases()));
  }

  FileId newId() {
    return new FileId(session.firstId().value() + usedIds++);
  }

  Delegating.Step step(SmallFiles.Change change) {
    return new Delegating.Step(change, world.now / World.MILLIS, Optional.empty());
  }

  Delegating.Step creating(SmallFiles.Change change, FileId id, String owner, String group) {
    long millis = world.now / World.MILLIS;
    return new Delegating.Step(
        change, millis, Optional.of(new Delegating.NewInode(id, owner, group, millis)));
  }

  Delegating.Step mkdir(String path) {
    return creating(new PathChange.Mkdir(false, 0755).at(new FilePath(path)), newId(), "", "");
  }

  CompletableFuture<SmallFiles.BatchResult> send(Delegating.Step... steps) {
    var changes = new Delegating.Changes(id(), List.of(steps));
    return world.client.writeFiles(
        request(), new SmallFiles.Batch(List.of(changes), List.of(), false));
  }

  /** Sends a batch, which must not have to wait. Returns "OK" or the error code of each step. */
  List<String> flush(Delegating.Step... steps) {
    CompletableFuture<SmallFiles.BatchResult> reply = send(steps);
    world.settle();
    assertThat(reply).isCompleted();
    return reply.join().outcomes().stream()
        .map(outcome -> outcome instanceof SmallFiles.Failed failed ? failed.code().name() : "OK")
        .toList();
  }
}
