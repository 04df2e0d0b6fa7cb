package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;

import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorApi.Transition;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Plays a mirror of {@link #DATA} against one master, as a client of its own. */
final class ScriptedMirror {
  static final FilePath DATA = new FilePath("/data");
  static final long MAX_LAG = 60 * SECOND;
  static final Settings LEASED = new Settings(SECOND, MAX_LAG);
  static final Settings UNLEASED = new Settings(SECOND, 0);
  static final Round ROUND = new Round(1, "round", 0);

  private final World world;
  private final ClientId client;
  private long sequence;
  private long token;

  ScriptedMirror(World world, long id) {
    this.world = world;
    this.client = new ClientId(id, id);
  }

  RequestId request() {
    sequence++;
    return new RequestId(client, sequence, sequence, world.state.newestForgetting());
  }

  /** Pairs the directory, which gets the snapshot of {@link #ROUND}. */
  void pair(Role role, Settings settings) {
    world.get(mkdir(DATA.text()));
    world.get(world.client.createSnapshot(request(), DATA, ROUND.snapshot()));
    token = world.get(tryPair(DATA, role, settings));
  }

  CompletableFuture<Long> tryPair(FilePath directory, Role role, Settings settings) {
    var step = new MirrorStep.Pair("pair", role, new Peer("other", DATA), settings);
    return world.client.changeMirror(request(), new Transition(directory, 0, 0, step));
  }

  void admit(Settings settings) {
    token = status().state().token();
    take(new MirrorStep.Admit(settings));
  }

  void take(MirrorStep step) {
    token = world.get(attempt(step));
  }

  CompletableFuture<Long> attempt(MirrorStep step) {
    return world.client.changeMirror(
        request(), new Transition(DATA, status().state().epoch(), token, step));
  }

  List<Ticket> tickets() {
    return List.of(world.get(world.client.takeTicket()));
  }

  void grant(List<Ticket> tickets, long lateNanos) {
    take(new MirrorStep.Grant(ROUND, Progress.NONE, MAX_LAG, tickets, lateNanos));
  }

  void complete(long leaseNanos) {
    take(new MirrorStep.Complete(ROUND, Progress.NONE, leaseNanos));
  }

  Status status() {
    return world.get(world.client.listMirrors()).getFirst();
  }

  CompletableFuture<?> mkdir(String path) {
    return change(path, new PathChange.Mkdir(true, 0755));
  }

  CompletableFuture<?> change(String path, PathChange change) {
    var batch = new SmallFiles.Batch(List.of(change.at(new FilePath(path))), List.of(), false);
    return world
        .client
        .writeFiles(request(), batch)
        .thenAccept(result -> {
          if (result.outcomes().getFirst() instanceof SmallFiles.Failed failed) {
            throw failed.toException();
          }
        });
  }

  ErrorReason reasonOf(CompletableFuture<?> refused) {
    var _ = world.refusal(refused);
    return ((LeaseFsException) refused.exceptionNow()).reason();
  }
}
