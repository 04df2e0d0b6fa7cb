package io.leasefs.cli.command;

import io.leasefs.cli.output.OutputFormat;
import io.leasefs.cli.output.Progress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Options that every command takes, before or after its name. */
public final class GlobalOptions {
  @Option(
      names = {"-m", "--master"},
      paramLabel = "HOST:PORT",
      split = ",",
      scope = ScopeType.INHERIT,
      description = "Master addresses. Default: $LEASEFS_MASTER, then the context.")
  List<String> masters = new ArrayList<>();

  @Option(
      names = "--context",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description = "Use this saved cluster; see 'leasefs context'.")
  @Nullable String context;

  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "Your certificate (PEM), for a secure cluster.")
  @Nullable String tlsCert;

  @Option(
      names = "--tls-key",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "Its private key (PEM).")
  @Nullable String tlsKey;

  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "The cluster's CA certificate (PEM).")
  @Nullable String tlsCa;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      scope = ScopeType.INHERIT,
      description = "One of: ${COMPLETION-CANDIDATES}.")
  @Nullable OutputFormat output;

  @Option(
      names = "--json",
      scope = ScopeType.INHERIT,
      description = "The same as -o json; JSON lines for streams.")
  boolean json;

  @Option(
      names = {"-q", "--quiet"},
      scope = ScopeType.INHERIT,
      description = "No progress, no summaries.")
  boolean quiet;

  @Option(
      names = {"-v", "--verbose"},
      scope = ScopeType.INHERIT,
      description = "Print more detail.")
  boolean[] verbose = new boolean[0];

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      scope = ScopeType.INHERIT,
      description = "Longest wait without progress, 0 = none. Default: 30s; mounts: 5m.")
  @Nullable String timeout;

  @Option(
      names = "--deadline",
      paramLabel = "DURATION",
      scope = ScopeType.INHERIT,
      description = "Longest time for the whole command, 0 = none. Default: 0.")
  @Nullable String deadline;

  @Option(
      names = "--progress",
      paramLabel = "WHEN",
      scope = ScopeType.INHERIT,
      description = "One of: ${COMPLETION-CANDIDATES}. Default: AUTO.")
  Progress.When progress = Progress.When.AUTO;

  @Option(names = "--no-color", scope = ScopeType.INHERIT, description = "No colour.")
  boolean noColor;

  @Option(
      names = "--stale-ok",
      scope = ScopeType.INHERIT,
      description = "Let any master answer read-only commands, even from old state.")
  boolean staleOk;

  @Option(names = "--yes", scope = ScopeType.INHERIT, description = "Do not ask for confirmation.")
  boolean yes;

  @Option(
      names = "--trace",
      scope = ScopeType.INHERIT,
      description = "Print the stack trace of an error; every event of a simulation.")
  public boolean trace;
}
