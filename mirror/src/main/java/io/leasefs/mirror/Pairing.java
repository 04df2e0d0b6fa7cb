package io.leasefs.mirror;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.mirror.Ancestors.Access;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Checks that two directories belong to one mirror, or makes a new mirror of them. */
final class Pairing {
  static final String START_AGAIN =
      "run 'leasefs mirror end' on each side that still has the mirror, and set it up again;"
          + " see \"Start again\" in docs/operating/mirror.md";

  /** What to do with directories that are not mirrored yet. */
  enum IfNew {
    REFUSE,
    PAIR_IF_EMPTY,
    REPLACE
  }

  /** The states of both directories, in the order in which they were given. */
  record States(State first, State second) {
    /** If a mirror died while it changed the settings, prefers those with a site lease. */
    MirrorApi.Settings settings() {
      return (first.settings().maxLagNanos() > 0 ? first : second).settings();
    }
  }

  private record Found(Site site, Peer identity, Optional<State> state) {}

  private Pairing() {}

  /** Returns the states of a mirror. In a new one, the first directory becomes the source. */
  static CompletableFuture<States> find(
      Site first, Site second, IfNew ifNew, MirrorApi.Settings settings) {
    return look(first)
        .thenCompose(one -> look(second).thenCompose(other -> match(one, other, ifNew, settings)));
  }

  /** Fails if either directory cannot be mirrored with the other. This needs no lock. */
  static CompletableFuture<Void> check(Site first, Site second) {
    return look(first).thenAcceptBoth(look(second), Pairing::checkPartners);
  }

  static void checkNotPromoting(Site site, State state) {
    if (state.role() == Role.PROMOTING) {
      throw new LeaseFsException(
          ErrorCode.FENCED,
          site + ": is being promoted",
          "if 'leasefs mirror promote' was interrupted, run it again");
    }
  }

  private static CompletableFuture<Found> look(Site site) {
    return site.identity()
        .thenCombine(
            site.status(),
            (identity, status) -> new Found(site, identity, status.map(Status::state)));
  }

  private static CompletableFuture<States> match(
      Found one, Found other, IfNew ifNew, MirrorApi.Settings settings) {
    checkPartners(one, other);
    if (one.state.isPresent() && other.state.isPresent()) {
      if (!one.state.get().pair().equals(other.state.get().pair())) {
        throw invalid(
            one.site + " and " + other.site + " belong to different mirrors", START_AGAIN);
      }
      return completedFuture(new States(one.state.get(), other.state.get()));
    }
    if (other.state.isPresent()) {
      throw oneSided(other.site, one.site);
    }
    if (one.state.isPresent() && (ifNew == IfNew.REFUSE || !isUnusedSource(one.state.get()))) {
      throw oneSided(one.site, other.site);
    }
    if (ifNew == IfNew.REFUSE) {
      throw one.site.notMirrored();
    }
    return (ifNew == IfNew.REPLACE ? Futures.done() : checkEmpty(other.site))
        .thenCompose(_ -> Ancestors.compare(one.site, other.site))
        .thenCompose(ancestors -> {
          ancestors.check();
          return pairSource(one, other.identity, settings)
              .thenCompose(source -> pairStandby(one, source, other.site, ancestors));
        });
  }

  private static void checkPartners(Found one, Found other) {
    checkApart(one, other);
    one.state.ifPresent(state -> checkPeer(one.site, state, other));
    other.state.ifPresent(state -> checkPeer(other.site, state, one));
  }

  private static void checkApart(Found one, Found other) {
    FilePath first = one.site.directory();
    FilePath second = other.site.directory();
    if (one.identity.clusterId().equals(other.identity.clusterId())
        && (first.isWithin(second) || second.isWithin(first))) {
      throw invalid(
          one.site + " and " + other.site + " overlap in the same cluster",
          "name the other cluster as CONTEXT:/PATH; see 'leasefs context ls'");
    }
  }

  private static void checkPeer(Site site, State state, Found other) {
    if (state.restored()) {
      throw invalid(
          site + ": the mirror has stopped, because this cluster was restored from a backup",
          START_AGAIN);
    }
    Peer peer = state.peer();
    if (!peer.equals(other.identity)) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          "%s: is mirrored with %s in cluster %s, not with %s"
              .formatted(site, peer.directory(), peer.clusterId(), other.site),
          "check the arguments; if that cluster is gone, run 'leasefs mirror end' on " + site);
    }
  }

  /** Whether a mirror died between pairing this side and the other. */
  private static boolean isUnusedSource(State state) {
    return state.role() == Role.SOURCE
        && state.lastRound().isEmpty()
        && state.progress().equals(Progress.NONE);
  }

  private static LeaseFsException oneSided(Site mirrored, Site plain) {
    return new LeaseFsException(
        ErrorCode.NOT_FOUND,
        "%s: is no longer mirrored with %s: the mirror was ended there, or an older backup was restored"
            .formatted(plain, mirrored),
        START_AGAIN);
  }

  private static CompletableFuture<Void> checkEmpty(Site standby) {
    return Futures.ignoreErrors(
        standby
            .isEmpty()
            .thenAccept(empty -> {
              if (!empty) {
                throw new LeaseFsException(
                    ErrorCode.NOT_EMPTY,
                    standby + ": is not an empty directory, so it cannot become a standby",
                    "check the order of the arguments; --once --replace saves its content"
                        + " as a snapshot, and then overwrites it");
              }
            }),
        ErrorCode.NOT_FOUND);
  }

  private static CompletableFuture<State> pairSource(
      Found source, Peer standby, MirrorApi.Settings settings) {
    if (source.state.isPresent()) {
      return completedFuture(source.state.get());
    }
    Site site = source.site;
    String pair = HexFormat.of().toHexDigits(site.edges().random().nextLong());
    return site.pair(new MirrorStep.Pair(pair, Role.SOURCE, standby, settings))
        .thenApply(Status::state);
  }

  private static CompletableFuture<States> pairStandby(
      Found source, State paired, Site standby, Ancestors ancestors) {
    var step = new MirrorStep.Pair(paired.pair(), Role.STANDBY, source.identity, paired.settings());
    FilePath directory = standby.directory();
    CompletableFuture<FileStatus> found =
        ancestors
            .createMissing()
            .thenCompose(_ ->
                standby.change(
                    (master, id) -> master.mkdir(id, directory, true, Access.PRIVATE.mode())));
    // This comes before the pairing, because a mirror that is restarted after it skips this step.
    // The end of the first copy gives the directory the owner and mode of the source.
    CompletableFuture<Access> former =
        found.thenCompose(
            was -> Access.PRIVATE.giveTo(standby, directory).thenApply(_ -> Access.of(was)));
    CompletableFuture<States> both =
        former
            .thenCompose(_ -> standby.pair(step))
            .thenApply(status -> new States(paired, status.state()));
    Supplier<CompletableFuture<Void>> undo =
        () ->
            source
                .site
                .mirrors()
                .end(paired)
                .thenCompose(_ -> former)
                .thenCompose(access -> access.giveTo(standby, directory));
    return both.exceptionallyCompose(failure ->
        Futures.failureOf(failure).code().reaction() == ErrorCode.Reaction.TELL
            ? afterRefusal(paired, standby, both, undo)
            : both);
  }

  /** Undoes the first steps, unless the cause is that a delayed request has paired the standby. */
  private static CompletableFuture<States> afterRefusal(
      State paired,
      Site standby,
      CompletableFuture<States> refused,
      Supplier<CompletableFuture<Void>> undo) {
    return standby
        .status()
        .thenCompose(found ->
            found.isPresent() && found.get().state().pair().equals(paired.pair())
                ? completedFuture(new States(paired, found.get().state()))
                : Futures.andFinally(refused, undo::get));
  }
}
