package io.leasefs.cli.chunk;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.model.ChunkHandle;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs why}. */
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
    List<ChunkHandle> handles = ChunkNames.all(client(), chunk);
    Listing listing = out().listing("", "", "").withoutHeader();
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
              "nothing is blocked: "
                  + Quantities.count(handles.size(), "chunk", "chunks")
                  + " can be read and written, and replication is complete");
    }
    return ExitCode.DONE;
  }
}
