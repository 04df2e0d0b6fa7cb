package io.leasefs.cli.chunk;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Printable;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Caching;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import java.util.List;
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
  @Parameters(paramLabel = "CHUNK", description = "Handle, PATH#INDEX, or PATH for all its chunks.")
  private String chunk = "";

  @Override
  protected int run() {
    List<Caching.Holder> holders =
        chunk.startsWith("/")
            ? await(client().admin().cacheHolders(FilePath.parse(chunk)))
            : List.of();
    List<ChunkHandle> handles = chunks(holders);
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
                : "(at most " + Quantities.duration(wait.untilNanos()) + " more)");
      }
    }
    listing.finish();
    if (listing.size() == 0 && !out().isJson()) {
      out()
          .line(
              handles.isEmpty()
                  ? "nothing is blocked at this path, which has no chunks; 'leasefs fsck' checks the files in a directory"
                  : "nothing is blocked: "
                      + Quantities.count(handles.size(), "chunk", "chunks")
                      + " can be read and written, and replication is complete");
    }
    for (Caching.Holder holder : holders) {
      if (!blocks(holder) && !out().isJson()) {
        out()
            .line(
                Printable.of(holder.name())
                    + " holds "
                    + Quantities.count(holder.leases(), "cache lease", "cache leases")
                    + " at, above or below this path");
      }
    }
    return ExitCode.DONE;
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

  private void add(Listing listing, Caching.Holder holder) {
    String what =
        "changes wait for "
            + holder.name()
            + " (client "
            + holder.client()
            + ") to give up "
            + (holder.inherited()
                ? "its cache leases from the previous leader"
                : Quantities.count(holder.revoked(), "cache lease", "cache leases"));
    listing.add(
        chunk,
        Json.object(
            "chunk",
            null,
            "what",
            what,
            "holder",
            holder.name(),
            "untilNanos",
            holder.remainingNanos()),
        chunk + ":",
        what,
        "(expires in " + Quantities.duration(holder.remainingNanos()) + ")");
  }
}
