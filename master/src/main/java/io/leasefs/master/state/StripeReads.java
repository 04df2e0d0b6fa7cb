package io.leasefs.master.state;

import io.leasefs.common.api.Erasure;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.ServerEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** What the log says about stripes and their members (protocol, section 17). */
public final class StripeReads {
  private static final FileEntry STRIPE_ONLY =
      new FileEntry(
          Stripe.NO_FILE.file(),
          FileEntry.Place.VISIBLE,
          1,
          ChunkSpec.MAX_CAPACITY,
          Durability.SYNCED,
          List.of(),
          List.of(),
          0);

  private final StateView view;

  StripeReads(StateView view) {
    this.view = view;
  }

  /** Whether there is a policy or a stripe. */
  public boolean areUsed() {
    return !view.chunks.stripes().isEmpty() || !view.erasurePolicies().isEmpty();
  }

  /** See {@link io.leasefs.master.state.chunk.StripeTable#totals}. */
  public Erasure.Totals totals(long degraded, long encoding, long waitingBytes) {
    return view.chunks.stripes().totals(degraded, encoding, waitingBytes);
  }

  public long dissolvingBytes() {
    return view.chunks.stripes().dissolvingBytes();
  }

  public Optional<Stripe> of(ChunkHandle member) {
    return view.chunks.stripes().of(member);
  }

  /** All members of the chunk's stripe, in order; empty if it is not coded. */
  public List<ChunkEntry> members(ChunkHandle member) {
    return of(member)
        .map(stripe -> stripe.members().stream().map(view.chunks::get).toList())
        .orElse(List.of());
  }

  /** The file whose replication factor the chunk has without a stripe; empty if all are deleted. */
  public Optional<FileEntry> liveFile(ChunkEntry chunk) {
    return view.file(view.references().keeper(chunk))
        .filter(file -> file.place() != FileEntry.Place.DELETING);
  }

  /**
   * Describes how a chunk is kept. A stripe needs one replica of each member, even of a deleted
   * one.
   */
  public Optional<FileEntry> keeper(ChunkEntry chunk) {
    Stripe stripe = of(chunk.handle()).orElse(null);
    if (stripe == null) {
      return view.file(view.references().keeper(chunk));
    }
    return Optional.of(
        liveFile(chunk)
            .map(file -> stripe.dissolving() ? file : file.withReplication(1))
            .orElse(STRIPE_ONLY));
  }

  /** The servers that must not get a replica of the chunk, because they have another member. */
  public Set<ServerId> excludedServers(ChunkEntry chunk) {
    return StripePlacement.excludedServers(view.chunks, chunk);
  }

  /** Whether the chunk's stripe, if it has one, lets this server's former replica be a member. */
  public boolean mayReadmit(ChunkEntry chunk, ServerId server) {
    return StripePlacement.mayReadmit(view.chunks, view.featureLevel(), chunk, server);
  }

  /** Empty unless the chunk is coded and enough other members are on reachable servers. */
  public Optional<Erasure.Reconstruction> reconstruction(
      ChunkHandle chunk, Predicate<ServerId> unreachable) {
    Stripe stripe = of(chunk).orElse(null);
    if (stripe == null) {
      return Optional.empty();
    }
    int wanted = stripe.members().indexOf(chunk);
    List<Erasure.Source> sources = new ArrayList<>();
    for (int index = 0; index < stripe.members().size(); index++) {
      if (index != wanted) {
        sources.addAll(replicas(index, view.chunks.get(stripe.members().get(index)), unreachable));
      }
    }
    ChunkSeal seal = view.chunks.get(chunk).seal().orElseThrow();
    return sources.stream().map(Erasure.Source::index).distinct().count() < stripe.scheme().data()
        ? Optional.empty()
        : Optional.of(new Erasure.Reconstruction(stripe.scheme(), wanted, seal, sources));
  }

  /**
   * Like {@link #reconstruction}, but empty if the reader has asked this server only because its
   * layout is outdated.
   */
  public Optional<Erasure.Reconstruction> forRead(
      ChunkHandle chunk, ServerId asked, Predicate<ServerId> unreachable) {
    return reconstruction(chunk, unreachable)
        .filter(found -> {
          ChunkEntry entry = view.chunks.get(chunk);
          return entry.active().memberAt(asked).isPresent()
              || replicas(found.index(), entry, unreachable).isEmpty();
        });
  }

  private List<Erasure.Source> replicas(
      int index, ChunkEntry chunk, Predicate<ServerId> unreachable) {
    List<Erasure.Source> replicas = new ArrayList<>();
    for (Member member : chunk.active().members()) {
      ServerEntry server = view.sessions.server(member.server());
      if (server != null && server.session().isPresent() && !unreachable.test(member.server())) {
        replicas.add(
            new Erasure.Source(
                index,
                chunk.handle(),
                chunk.active().version(),
                chunk.seal().orElseThrow(),
                member.server(),
                server.endpoints().internal()));
      }
    }
    return replicas;
  }
}
