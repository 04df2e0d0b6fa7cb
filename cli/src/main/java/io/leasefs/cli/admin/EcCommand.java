package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.namespace.FileCount;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.Table;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs ec set|clear|ls}. */
@Command(
    description = "Store cold files with erasure coding instead of replicas.",
    subcommands = {EcCommand.Set.class, EcCommand.Clear.class, EcCommand.Ls.class},
    footer =
        """
        Files are written replicated and converted in the background. 'leasefs status' shows the
        progress, and 'leasefs du' the stored bytes.
        At a terminal, set and clear ask first if any file would survive fewer failures.

        Examples:
          leasefs ec ls
          leasefs ec clear /
        """)
final class EcCommand extends CommandGroup {
  /** A subcommand that changes the policies of directories. */
  abstract static class PolicyChange extends BaseCommand {
    final void change(FilePath path, Optional<ErasurePolicy> policy) {
      if (asksAtTerminal()) {
        confirmWeakening(path, policy);
      }
      await(client().admin().setErasurePolicy(path, policy));
    }

    private void confirmWeakening(FilePath path, Optional<ErasurePolicy> policy) {
      FileStatus top = client().stat(path.text());
      Map<FilePath, ErasurePolicy> before = new HashMap<>();
      await(client().admin().erasurePolicies())
          .forEach(one -> before.put(one.directory(), one.policy()));
      Map<FilePath, ErasurePolicy> after = new HashMap<>(before);
      after.compute(top.path(), (_, _) -> policy.orElse(null));
      if (!top.folder() || after.equals(before)) {
        return;
      }
      long files =
          FileCount.of(
              client(),
              top,
              file -> survivedFailures(file, after) < survivedFailures(file, before));
      if (files > 0) {
        confirm(
            "%s: %s, so that %s fewer failures of chunkservers"
                .formatted(
                    path,
                    policy.map(one -> "use " + one.scheme()).orElse("remove the policy"),
                    Quantities.count(files, "file survives", "files survive")));
      }
    }

    /** The nearest policy above a file applies, unless the file's chunks are too short for it. */
    private static int survivedFailures(FileStatus file, Map<FilePath, ErasurePolicy> policies) {
      return Stream.iterate(file.path(), below -> !below.isRoot(), FilePath::parent)
          .map(below -> policies.get(below.parent()))
          .filter(Objects::nonNull)
          .findFirst()
          .filter(
              policy -> Math.min(file.lengthBytes(), file.chunkBytes()) >= policy.minChunkBytes())
          .map(policy -> policy.scheme().parity())
          .orElse(file.replication() - 1);
    }
  }

  @Command(
      name = "set",
      description = "Erasure code the files below directories.",
      footer =
          """
          rs-6-3 adds 3 parity chunks to every 6 data chunks. It needs 9 chunkservers, and
          survives the loss of any 3.

          Examples:
            leasefs mkdir -p /archive
            leasefs ec set rs-2-2 /archive
            leasefs ec set rs-2-2 /archive --after 7d
          """)
  static final class Set extends PolicyChange {
    @Option(
        names = "--after",
        paramLabel = "DURATION",
        description = "How long a file must be unchanged. Default: 1h.")
    private String after = "1h";

    @Parameters(
        index = "0",
        paramLabel = "SCHEME",
        description = "Such as rs-3-2, rs-6-3 or rs-10-4.")
    private String scheme = "";

    @Parameters(index = "1..*", paramLabel = "PATH", arity = "1..*", description = "Directories.")
    private List<String> paths = new ArrayList<>();

    @Override
    protected int run() throws Exception {
      var policy =
          new ErasurePolicy(
              ErasureScheme.parse(scheme), Quantities.parseDuration(after) / 1_000_000);
      return each(
          paths,
          path -> {
            change(path, Optional.of(policy));
            out().answer(json(path, policy), "");
          });
    }
  }

  @Command(
      name = "clear",
      description = "Remove the policies of directories.",
      footer =
          """
          Their files are replicated again, unless a directory above has a policy.

          Examples:
            leasefs ec clear /
            leasefs ec clear --json /
          """)
  static final class Clear extends PolicyChange {
    @Parameters(paramLabel = "PATH", arity = "1..*", description = "Directories.")
    private List<String> paths = new ArrayList<>();

    @Override
    protected int run() throws Exception {
      return each(
          paths,
          path -> {
            change(path, Optional.empty());
            out().answer(Json.object("path", path.text()), "");
            await(client().admin().erasurePolicies()).reversed().stream()
                .map(Erasure.DirectoryPolicy::directory)
                .filter(path::isWithin)
                .findFirst()
                .ifPresent(above ->
                    note("leasefs: warning: the policy of " + above + " applies to " + path));
          });
    }
  }

  @Command(
      name = "ls",
      description = "List the directories that have a policy.",
      footer =
          """

          Examples:
            leasefs ec ls
            leasefs ec ls --json
          """)
  static final class Ls extends BaseCommand {
    @Override
    protected int run() {
      new Table<>(
              await(client().admin().erasurePolicies()), one -> json(one.directory(), one.policy()))
          .named(one -> one.directory().text())
          .column("SCHEME", one -> one.policy().scheme())
          .column(">AFTER", one -> DurationText.printMillis(one.policy().afterMillis()))
          .column("PATH", one -> one.directory().text())
          .print(out());
      return ExitCode.DONE;
    }
  }

  private static Map<String, Object> json(FilePath path, ErasurePolicy policy) {
    return Json.object(
        "path",
        path.text(),
        "scheme",
        policy.scheme().toString(),
        "afterMillis",
        policy.afterMillis());
  }
}
