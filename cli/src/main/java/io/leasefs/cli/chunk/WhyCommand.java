package io.leasefs.cli.chunk;

import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_DELEGATION;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_EXCLUSIVE_WRITER;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_FILE_LOCK;

import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import io.leasefs.cli.clients.HolderLines;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.VersionFields;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.Clients;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.text.Printable;
import io.leasefs.proto.v1.FileHolderProto;
import io.leasefs.proto.v1.FileHoldersResponse;
import io.leasefs.proto.v1.HoldingKindProto;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    description = "Explain why a file or chunk is blocked or under-replicated.",
    footer =
        """

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs why /hello.txt
          leasefs why /hello.txt#0 --json
        """)
final class WhyCommand extends BaseCommand {
  /**
   * Holdings for which a program may be waiting although the master lists no wait. File locks have
   * no queue, and a mount grants them itself in a delegated directory.
   */
  private static final Set<HoldingKindProto> EXCLUDING =
      Set.of(HOLDING_KIND_FILE_LOCK, HOLDING_KIND_EXCLUSIVE_WRITER, HOLDING_KIND_DELEGATION);

  @Parameters(paramLabel = "CHUNK", description = "Handle, PATH#INDEX, or PATH for all its chunks.")
  private String chunk = "";

  @Override
  protected int run() {
    List<Caching.Holder> holders =
        chunk.startsWith("/")
            ? await(client().admin().cacheHolders(FilePath.parse(chunk)))
            : List.of();
    List<ChunkHandle> handles =
        holders.stream().anyMatch(this::forbidsLookup) ? List.of() : chunks(holders);
    Listing listing = out().listing("", "", "").withoutHeader();
    holders.stream().filter(WhyCommand::blocks).forEach(holder -> add(listing, holder));
    for (ChunkHandle handle : handles) {
      for (AdminApi.Wait wait : await(client().admin().why(handle))) {
        listing.add(
            handle.toString(),
            Json.object(
                "chunk", handle.toString(),
                "what", wait.what(),
                "holder", wait.holder().map(Object::toString).orElse(null),
                "untilNanos", wait.untilNanos() < 0 ? null : wait.untilNanos()),
            "chunk " + handle + ":",
            wait.what(),
            wait.untilNanos() < 0
                ? ""
                : "(at most " + DurationText.approximate(wait.untilNanos()) + " more)");
      }
    }
    if (chunk.startsWith("/") && holders.stream().noneMatch(this::forbidsLookup)) {
      // PATH#INDEX and an unfinished upload have no status.
      var _ =
          Tolerated.run(
              () -> add(listing, client().stat(chunk).objectLock()),
              ErrorCode.NOT_FOUND,
              ErrorCode.INVALID_PATH);
    }
    listing.finish();
    if (!out().isJson()) {
      describe(holders, handles, listing.size() > 0);
    }
    return ExitCode.DONE;
  }

  private void describe(List<Caching.Holder> holders, List<ChunkHandle> handles, boolean blocked) {
    FileHoldersResponse found = FileHoldersResponse.getDefaultInstance();
    List<String> locks = List.of();
    if (chunk.startsWith("/")) {
      FilePath file = FilePath.parse(chunk);
      found = await(client().admin().fileHolders(file));
      locks = describeLocks(file, found);
    }
    locks.forEach(out()::line);
    if (!blocked) {
      boolean held =
          !locks.isEmpty()
              || found.getHoldersList().stream()
                  .anyMatch(one -> EXCLUDING.contains(one.getHeld().getKind()));
      out().line(summary(handles, held));
    }
    holders.stream().filter(holder -> !blocks(holder)).forEach(this::describe);
    HolderLines.openers(found).forEach(out()::line);
  }

  private String summary(List<ChunkHandle> handles, boolean held) {
    if (handles.isEmpty()) {
      return (held ? "this path" : "nothing is blocked at this path, which")
          + " has no chunks; 'leasefs fsck' checks the files in a directory";
    }
    return (held ? "" : "nothing is blocked: ")
        + Quantities.count(handles.size(), "chunk", "chunks")
        + " can be read and written, and replication is complete"
        + describeCoding(handles);
  }

  private String describeCoding(List<ChunkHandle> handles) {
    Multiset<String> schemes = TreeMultiset.create();
    for (ChunkHandle handle : handles) {
      await(client().admin().chunk(handle)).scheme().map(Object::toString).ifPresent(schemes::add);
    }
    return schemes.entrySet().stream()
        .map(one -> "; " + one.getCount() + " erasure coded with " + one.getElement())
        .collect(Collectors.joining());
  }

  /** A lookup would wait for this holder, or flush a directory, which has no chunks. */
  private boolean forbidsLookup(Caching.Holder holder) {
    return holder.delegates()
        && (holder.inherited()
            || holder
                .directory()
                .filter(directory -> blocks(holder) || directory.equals(FilePath.parse(chunk)))
                .isPresent());
  }

  private void describe(Caching.Holder holder) {
    String what =
        holder
            .directory()
            .map(directory ->
                " holds the delegation of " + directory + "; another client's change recalls it")
            .orElse(
                " holds "
                    + count(holder, holder.leases())
                    + (holder.delegates() ? " below this path" : " at, above or below this path"));
    out().line(Printable.of(holder.name() + what + idOf(ClientKey.of(holder.client()))));
  }

  private static String idOf(ClientKey client) {
    return " [client " + client + "]";
  }

  private List<String> describeLocks(FilePath file, FileHoldersResponse found) {
    List<String> lines = new ArrayList<>();
    for (ClientLease lock : ClientLeaseRows.fetch(this, ClientLease.Kind.RANGE_LOCK)) {
      if (lock.path().filter(file::equals).isPresent()) {
        lines.add(
            Printable.of(lock.holder())
                + " has locked "
                + Quantities.count(lock.count(), "range", "ranges")
                + " of this file, for which other programs may be waiting (expires in "
                + DurationText.approximate(lock.remainingNanos())
                + " unless renewed)"
                + found.getHoldersList().stream()
                    .filter(holder -> holder.getSession() == lock.session().value())
                    .filter(FileHolderProto::hasClient)
                    .findFirst()
                    .map(holder -> idOf(Clients.key(holder.getClient())))
                    .orElse(""));
      }
    }
    return lines;
  }

  private static String count(Caching.Holder holder, int leases) {
    return holder.delegates()
        ? Quantities.count(leases, "delegation", "delegations")
        : Quantities.count(leases, "cache lease", "cache leases");
  }

  /** A directory or a missing path is an error unless there are cache holders to name. */
  private List<ChunkHandle> chunks(List<Caching.Holder> holders) {
    try {
      return ChunkNames.all(client(), chunk);
    } catch (LeaseFsException e) {
      boolean blocked = holders.stream().anyMatch(WhyCommand::blocks);
      boolean named = out().isJson() ? blocked : !holders.isEmpty();
      if ((named && e.code() == ErrorCode.IS_A_DIRECTORY)
          || (blocked && e.code() == ErrorCode.NOT_FOUND)) {
        return List.of();
      }
      throw e;
    }
  }

  private static boolean blocks(Caching.Holder holder) {
    return holder.revoked() > 0 || holder.inherited();
  }

  /** A retention is shown until its date, although the masters may keep it a little longer. */
  private void add(Listing listing, ObjectLock lock) {
    if (lock.legalHold()
        || lock.retention().filter(one -> one.until().isAfter(Instant.now())).isPresent()) {
      String what = "object lock forbids changing it: " + VersionFields.cell(lock);
      listing.add(chunk, Json.object("what", what), chunk + ":", what, "");
    }
  }

  private void add(Listing listing, Caching.Holder holder) {
    String what =
        (holder.delegates() ? "lookups and changes wait for " : "changes wait for ")
            + holder.name()
            + " (client "
            + ClientKey.of(holder.client())
            + ") to give up "
            + (holder.inherited()
                ? (holder.delegates() ? "its delegations" : "its cache leases")
                    + " from the previous leader"
                : holder
                    .directory()
                    .map(directory -> "the delegation of " + directory)
                    .orElse(count(holder, holder.revoked())));
    listing.add(
        chunk,
        Json.object("what", what, "holder", holder.name(), "untilNanos", holder.remainingNanos()),
        chunk + ":",
        what,
        "(expires in " + DurationText.approximate(holder.remainingNanos()) + ")");
  }
}
