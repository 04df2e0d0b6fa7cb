package io.leasefs.cli.doctor;

import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_REFUSED;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = "Check ports, clocks, certificates, file systems and limits.",
    footer =
        """
        Exits 10 if it finds an error, and 6 or 5 if no master answers or accepts the certificate.
        It needs no leader. Each chunkserver connects to all masters and up to eight other
        chunkservers; one that has never registered is not found. Clocks are compared with their
        median. Each of three passes over the servers ends after --timeout, but at least 30s.
        Examples:
          leasefs doctor
          leasefs doctor --json --clock-interval 1s
        """)
final class DoctorCommand extends BaseCommand {
  /** Longer than the deadline of any call. */
  private static final long MIN_PASS_NANOS = 30_000_000_000L;

  @Option(
      names = "--strict",
      description = "Also exit 10 for a warning, or if something was not checked.")
  private boolean strict;

  @Option(
      names = "--clock-interval",
      paramLabel = "DURATION",
      description = "How long to measure the clocks. Default: 3s.")
  private String clockInterval = "3s";

  @Override
  protected int run() throws InterruptedException {
    Duration interval = Duration.ofNanos(Quantities.parseDuration(clockInterval));
    if (interval.toMillis() < 100) {
      throw usageError("--clock-interval must be at least 100ms");
    }
    Duration passLimit =
        timeoutNanos() == 0
            ? Duration.ofDays(365)
            : Duration.ofNanos(Math.max(MIN_PASS_NANOS, timeoutNanos()));
    LeaseFsConfig config = settings().clientConfig();
    try (DiagnosticsClient client = DiagnosticsClient.open(config.credentials())) {
      client.tls().map(Tls::identity).ifPresent(DoctorCommand::requireAdministrator);
      Discovery cluster = new Discovery(client, config.masters());
      Report report =
          new Examination(client, cluster, passLimit).run(interval, client.tls().map(Tls::expiry));
      out().answer(report.json(strict), report.text());
      if (!cluster.isAnswered()) {
        boolean refused =
            cluster.masters().stream().anyMatch(link -> link.getState() == LINK_STATE_REFUSED);
        return (refused ? ErrorCode.PERMISSION : ErrorCode.UNREACHABLE).exitCode();
      }
      return report.passes(strict) ? ExitCode.DONE : ExitCode.CHECK_FAILED;
    }
  }

  private static void requireAdministrator(Identity own) {
    if (own.role() != Role.ADMIN && own.role() != Role.MASTER) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          own + " may not examine the servers",
          "use a certificate with the role admin");
    }
  }
}
