package io.leasefs.cli.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Copies;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Show or set the rate of repair and other background copies.",
    footer =
        """
        The rate limits what each chunkserver writes for repair, draining, rebalancing and
        erasure coding. A chunk's last replica is copied at full speed. A new rate applies to
        running copies, and lasts until all servers are stopped at once.

        Examples:
          leasefs throttle
          leasefs throttle 20MiB
          leasefs throttle --reset
        """)
final class ThrottleCommand extends BaseCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "RATE",
      description = "Bytes per second and chunkserver, at least 1KiB.")
  private @Nullable String rate;

  @Option(names = "--reset", description = "Return to the master's setting copy.rate.")
  private boolean reset;

  @Override
  protected int run() {
    if (reset && rate != null) {
      throw invalid("give either a rate or --reset");
    }
    Optional<Long> wanted =
        Optional.ofNullable(rate).map(text -> Quantities.parseSize(text.replaceFirst("/s$", "")));
    AdminApi admin = client().admin();
    Copies.Rate current =
        await(reset || wanted.isPresent() ? admin.setCopyRate(wanted) : admin.copyRate());
    return done(
        Json.object("bytesPerSecond", current.bytesPerSecond(), "overridden", current.overridden()),
        Quantities.human(current.bytesPerSecond())
            + "/s per chunkserver, "
            + (current.overridden() ? "set by an operator" : "from the setting copy.rate"));
  }
}
