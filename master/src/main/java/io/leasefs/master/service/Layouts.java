package io.leasefs.master.service;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.ServerEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Builds chunk locations for the clients of one listener, leaving out unreachable servers. */
public final class Layouts {
  /** The most chunks in one part of a file, however many the client asks for. */
  private static final int MAX_CHUNKS = 2_048;

  private final Function<Endpoints, ServerAddress> side;
  private final ControlLoop loop;

  /** {@code side} selects which of a server's two addresses the listener's clients receive. */
  public Layouts(Function<Endpoints, ServerAddress> side, ControlLoop loop) {
    this.side = side;
    this.loop = loop;
  }

  /** Where these clients reach a server. */
  public ServerAddress address(Endpoints endpoints) {
    return side.apply(endpoints);
  }

  /** One chunk. */
  public ChunkLayout chunk(StateView view, ChunkEntry entry) {
    return chunk(view, entry, view.fileOffset(entry.spec().file(), entry.index()));
  }

  /** A chunk that a client names by its handle, at the position where it was written. */
  ChunkLayout byHandle(StateView view, ChunkEntry entry) {
    return view.references()
        .origin(entry)
        .map(kept -> chunk(view, entry.at(kept.from()), kept.offset()))
        .orElseGet(() -> chunk(view, entry));
  }

  /**
   * Like {@link #byHandle}, for a writer that awaits a new version. A primary that keeps its lease
   * during a change is left out, because it would refuse every frame that is sent again.
   *
   * @param queued whether the chunk's change waits behind many others. The writer is then told that
   *     the chunk is recovering, so that the wait does not count against its timeout.
   */
  ChunkLayout forWaitingWriter(StateView view, ChunkEntry entry, boolean queued) {
    ChunkLayout layout = byHandle(view, entry);
    if (layout.seal().isPresent() || (entry.pending().isEmpty() && !queued)) {
      return layout;
    }
    Configuration active = layout.configuration();
    return new ChunkLayout(
        layout.spec(),
        layout.index(),
        layout.fileOffset(),
        new Configuration(
            active.version(), Optional.empty(), active.members(), active.firstSerial()),
        layout.locations(),
        layout.seal(),
        0,
        layout.recovering() || queued,
        List.of());
  }

  /** A chunk at a position that it has or had in a file. One file can hold a chunk twice. */
  ChunkLayout at(StateView view, ChunkEntry entry, ChunkReference position) {
    List<ChunkReference> references = view.references().of(entry);
    if (references.contains(position)) {
      return chunk(view, entry.at(position));
    }
    return references.stream()
        .flatMap(one -> view.references().retention(one.file()).stream())
        .filter(kept -> kept.from().equals(position))
        .findFirst()
        .map(kept -> chunk(view, entry.at(position), kept.offset()))
        .orElseGet(() -> byHandle(view, entry));
  }

  /** Part of a file. */
  public FileLayout file(StateView view, FileId file, int fromIndex, int limit) {
    FileStatus status =
        view.stat(file)
            .filter(_ -> !view.isPartlyPurged(file))
            .orElseThrow(
                () -> new LeaseFsException(ErrorCode.NOT_FOUND, "file " + file + ": no such file"));
    if (status.folder()) {
      throw LeaseFsException.at(status.path().text(), ErrorCode.IS_A_DIRECTORY, "is a directory");
    }
    FileEntry entry = view.file(file).orElseThrow();
    List<ChunkHandle> handles = entry.chunks();
    int from = Math.max(0, Math.min(fromIndex, handles.size()));
    List<ChunkLayout> chunks = new ArrayList<>();
    long offset = limit > 0 ? view.fileOffset(file, from) : 0;
    int next = from;
    // Adjacent holes become one. A stored chunk follows, whose index tells where to go on.
    while (next < handles.size()
        && limit > 0
        && (chunks.size() < Math.min(limit, MAX_CHUNKS) || chunks.getLast().isHole())) {
      int index = next;
      long zeros = 0;
      if (handles.get(index).isHole()) {
        next = view.endOfHoles(file, index);
        zeros = view.fileOffset(file, next) - offset;
      }
      ChunkEntry chunk =
          zeros > 0
              ? ChunkEntry.hole(
                  new ChunkSpec(
                      ChunkHandle.hole(zeros), file, entry.chunkBytes(), entry.durability()),
                  index)
              : view.chunk(handles.get(next++)).orElseThrow().at(new ChunkReference(file, index));
      chunks.add(forReaders(view, chunk(view, chunk, offset)));
      offset += chunk.loggedLength().orElse(0);
    }
    return new FileLayout(file, status, chunks, next == handles.size());
  }

  /**
   * A coded chunk without a reachable replica is read from the servers of its stripe, which
   * reconstruct it. Otherwise they are its fallbacks. If more of those fail than the stripe has
   * parity chunks, the rest cannot help.
   */
  private ChunkLayout forReaders(StateView view, ChunkLayout chunk) {
    Stripe stripe = view.stripes().of(chunk.handle()).orElse(null);
    if (stripe == null
        || view.stripes().reconstruction(chunk.handle(), loop.unreachable()::contains).isEmpty()) {
      return chunk;
    }
    List<Location> others =
        view.stripes().members(chunk.handle()).stream()
            .filter(member -> !member.handle().equals(chunk.handle()))
            .flatMap(member -> chunk(view, member, 0).locations().stream().limit(1))
            .toList();
    boolean stored = !chunk.locations().isEmpty();
    return new ChunkLayout(
        chunk.spec(),
        chunk.index(),
        chunk.fileOffset(),
        chunk.configuration(),
        stored ? chunk.locations() : others,
        chunk.seal(),
        chunk.token(),
        chunk.recovering(),
        stored ? others.reversed().stream().limit(stripe.scheme().parity()).toList() : List.of());
  }

  ChunkLayout chunk(StateView view, ChunkEntry entry, long fileOffset) {
    List<Location> locations = new ArrayList<>();
    for (Member member : readableMembers(view, entry)) {
      Optional<ServerEntry> server = view.server(member.server());
      if (server.isPresent()
          && server.get().session().isPresent()
          && !loop.unreachable().contains(member.server())) {
        locations.add(
            new Location(
                member,
                side.apply(server.get().endpoints()),
                server.get().rack(),
                loop.slowServers().contains(member.server())));
      }
    }
    long token =
        entry.active().primary().isPresent() && entry.lease().isPresent()
            ? entry.lease().get().token()
            : 0;
    return new ChunkLayout(
        entry.spec(),
        entry.index(),
        fileOffset,
        entry.active(),
        locations,
        entry.visibleSeal(),
        token,
        entry
            .pending()
            .filter(change ->
                change.step() == ChunkEntry.Step.RECOVERING
                    && change.version() == entry.active().version() + 1)
            .isPresent(),
        List.of());
  }

  /**
   * A read names the seal that it wants. Without one, the replicas of a restored chunk could answer
   * with bytes that were written after a concat had moved the chunk to another file.
   */
  private static List<Member> readableMembers(StateView view, ChunkEntry entry) {
    boolean restored = view.restores().awaitsGeneration() || view.restores().isRestored(entry);
    return restored && !entry.isReadBySeal() ? List.of() : entry.active().members();
  }

  /** Gives the layout of a file with hard links the name by which it was asked for. */
  static FileLayout named(StateView view, FilePath path, FileLayout layout) {
    return layout.status().hasOtherNames() ? layout.withPath(view.canonical(path)) : layout;
  }

  /** Keeps a reader from taking a symbolic link for an empty file. */
  static FileLayout refuseSymlink(FilePath path, FileLayout layout) {
    if (layout.status().isSymlink()) {
      throw ErrorReason.IS_A_SYMLINK.at(path.text());
    }
    return layout;
  }
}
