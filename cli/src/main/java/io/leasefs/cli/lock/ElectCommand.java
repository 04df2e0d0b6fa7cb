package io.leasefs.cli.lock;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Throwables;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.StandardOutput;
import io.leasefs.client.Election;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.text.Printable;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Campaign in a leader election, or observe one.",
    footer =
        """

        With VALUE, waits to be elected and then leads until it is interrupted, which resigns.
        Exits with 8 if the leadership is lost. Without VALUE, prints the leader's value, or
        exits with 3 if there is no leader.

        Examples:
          leasefs elect scheduler host-a:8080  # until Ctrl-C
          leasefs elect scheduler --observe    # until Ctrl-C
        """)
final class ElectCommand extends AcquiringCommand {
  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "What observers see while this candidate leads.")
  private @Nullable String value;

  @Option(names = "--observe", description = "Print the leader and each change of leader.")
  private boolean observe;

  @Override
  int run(LockOptions options) throws Exception {
    if (value != null && observe) {
      throw invalid("--observe takes no VALUE", "campaign and observe in separate commands");
    }
    if (value != null) {
      LockOptions campaign = options.withValue(value);
      return holdUntilLost(campaign, token -> describe(campaign.value(), token));
    }
    if (observe) {
      return observe();
    }
    LockStatus leader = LockCommand.require(client().locks(), name);
    return done(LockCommand.json(leader), Printable.of(leader.value()));
  }

  private int observe() {
    Election election = client().locks().election(name);
    var _ = election.leader(); // Reports a wrong address, which observing would retry forever.
    try {
      LeaseFs.join(election.observe(this::print));
      return ExitCode.DONE;
    } catch (LeaseFsException failure) {
      if (Throwables.getCausalChain(failure).stream()
          .anyMatch(StandardOutput.ClosedPipeException.class::isInstance)) {
        return ExitCode.CLOSED_PIPE;
      }
      throw failure;
    }
  }

  private void print(Optional<LockStatus> leader) {
    out()
        .event(
            leader.map(LockCommand::json).orElse(Json.object("name", name)),
            leader.map(lock -> describe(lock.value(), lock.token())).orElse("no leader"));
  }

  private static String describe(String value, long token) {
    return "leader " + Printable.of(value) + "  token " + token;
  }
}
