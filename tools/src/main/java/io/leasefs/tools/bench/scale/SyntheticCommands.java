package io.leasefs.tools.bench.scale;

import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.RecoverCommand;
import io.leasefs.common.api.Heartbeat.SealCommand;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Member;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Executes the master's commands on one synthetic chunkserver. Copies run one after another at the
 * default copy rate, and cost their source nothing. All other commands take no time.
 */
final class SyntheticCommands {
  private final SyntheticServer server;
  private final SyntheticServers all;
  private final SyntheticStore store;
  private final Map<ChunkHandle, LeaseGrant> leases = new HashMap<>();
  private final Map<ChunkHandle, Scheduler.Cancellable> copies = new LinkedHashMap<>();
  private long copiesEndNanos = Long.MIN_VALUE;

  SyntheticCommands(SyntheticServer server, SyntheticStore store, SyntheticServers all) {
    this.server = server;
    this.store = store;
    this.all = all;
  }

  void granted(LeaseGrant grant) {
    leases.put(grant.handle(), grant);
  }

  void leaseEnded(ChunkHandle chunk) {
    leases.remove(chunk);
  }

  Copies.Report copyReport() {
    return new Copies.Report(List.copyOf(copies.keySet()), false, Copies.Rate.DEFAULT, List.of());
  }

  /** Forgets what a process would lose. */
  void reset() {
    leases.clear();
    copies.values().forEach(Scheduler.Cancellable::cancel);
    copies.clear();
    copiesEndNanos = Long.MIN_VALUE;
  }

  void execute(Heartbeat.Command command) {
    all.commands.incrementAndGet();
    switch (command) {
      case SealCommand seal -> promise(seal);
      case RecoverCommand recover ->
          store.find(recover.chunk()).ifPresent(seed -> recover(recover, seed));
      case CopyCommand copy -> startCopy(copy);
      case Heartbeat.DeleteCommand delete -> delete(delete);
      case Heartbeat.CloseCommand close -> close(close);
      case Heartbeat.VerifyCommand verify -> verify(verify);
      // No replica is ever corrupt or behind, so it only has to be reported.
      case Heartbeat.SettledCommand _, Heartbeat.RepairCommand _ ->
          store.find(command.chunk()).ifPresent(server::change);
    }
  }

  private void promise(SealCommand command) {
    Member member = command.member();
    Optional<SyntheticReplica> found = store.find(command.chunk());
    boolean known = found.isPresent() || command.initial().isPresent();
    SyntheticReplica replica =
        found
            .orElse(SyntheticReplica.created(command.spec(), member.replica(), member.disk()))
            .promising(command.version());
    if (known) {
      store.put(replica);
    }
    server.tell(
        new HeartbeatUpdate.Sealed(
            new Heartbeat.SealAnswer(
                command.chunk(),
                replica.id(),
                command.version(),
                replica.promised(),
                replica.accepted(),
                replica.serial(),
                replica.serial(),
                replica.lengthBytes(),
                replica.seal().isPresent(),
                false,
                known ? Heartbeat.Certainty.CERTAIN : Heartbeat.Certainty.UNKNOWN_CHUNK,
                /* restarted= */ false)));
  }

  private void recover(RecoverCommand command, SyntheticReplica seed) {
    long version = command.version();
    long firstSerial = seed.accepted() == version ? seed.serial() : seed.serial() + 1;
    Optional<ChunkSeal> seal =
        command.seal() ? Optional.of(seed.nextSeal()) : seed.seal().filter(_ -> !command.reopen());
    List<SyntheticServer> participants = new ArrayList<>(List.of(server));
    command.targets().forEach(target -> participants.add(all.get(target.member().server())));
    for (SyntheticServer participant : participants) {
      participant
          .find(command.chunk())
          .filter(replica -> replica.promised() <= version)
          .ifPresent(replica -> {
            participant.change(replica.started(version, firstSerial, seal));
            participant.tell(
                new HeartbeatUpdate.Started(
                    new Heartbeat.VersionStarted(
                        command.chunk(),
                        replica.id(),
                        version,
                        server.id(),
                        firstSerial,
                        seed.lengthBytes(),
                        seal)));
          });
    }
  }

  private void startCopy(CopyCommand command) {
    if (copies.containsKey(command.chunk()) || store.find(command.chunk()).isPresent()) {
      return;
    }
    long bytes = command.seal().map(ChunkSeal::lengthBytes).orElse((long) ChunkRange.SMALL_BYTES);
    long now = all.nanos();
    copiesEndNanos =
        Math.max(copiesEndNanos, now)
            + bytes * 1_000_000_000 / Copies.Rate.DEFAULT.bytesPerSecond();
    copies.put(
        command.chunk(), all.scheduler.after(copiesEndNanos - now, () -> finishCopy(command)));
  }

  private void finishCopy(CopyCommand command) {
    copies.remove(command.chunk());
    Member target = command.learner();
    Optional<SyntheticReplica> copy;
    if (command.rebuild().isPresent() || command.original().isPresent()) {
      long serial =
          Math.max(
              command.seal().orElseThrow().serial(),
              command.rebuild().map(Erasure.Rebuild::firstSerial).orElse(0L));
      copy =
          Optional.of(
              SyntheticReplica.created(command.spec(), target.replica(), target.disk())
                  .started(command.version(), serial, command.seal()));
    } else {
      copy =
          all.get(command.source().server())
              .find(command.chunk())
              .map(source -> source.copiedTo(target));
    }
    if (copy.isPresent()) {
      all.copies.incrementAndGet();
      server.change(copy.get());
    }
  }

  private void delete(Heartbeat.DeleteCommand command) {
    SyntheticReplica replica = store.find(command.chunk()).orElse(null);
    if (replica == null
        || (replica.id().equals(command.replica())
            && replica.accepted() <= command.highestVersion())) {
      store.remove(command.chunk());
      server.tell(new HeartbeatUpdate.Gone(command.chunk(), command.replica()));
    }
  }

  private void close(Heartbeat.CloseCommand command) {
    LeaseGrant lease = leases.get(command.chunk());
    if (lease != null && lease.version() == command.version()) {
      store
          .find(command.chunk())
          .ifPresent(
              replica -> all.seal(command.chunk(), lease.configuration(), replica.nextSeal()));
    }
  }

  private void verify(Heartbeat.VerifyCommand command) {
    boolean intact =
        store
            .find(command.chunk())
            .filter(replica -> replica.id().equals(command.replica()))
            .isPresent();
    server.tell(
        new HeartbeatUpdate.Verified(
            new Heartbeat.VerifyAnswer(command.chunk(), command.replica(), intact)));
  }
}
