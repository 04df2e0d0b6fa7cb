package io.leasefs.cli.config;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.context.ContextFile;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs context ls|use|rm}. */
@Command(
    description = "Save cluster addresses under names and switch between them.",
    subcommands = {
      ContextCommand.Ls.class,
      ContextCommand.Add.class,
      ContextCommand.Use.class,
      ContextCommand.Rm.class
    },
    footer =
        """

        Examples:
          leasefs context add compose 127.0.0.1:9800
          leasefs context ls
        """)
final class ContextCommand extends CommandGroup {
  @Command(
      name = "ls",
      description = "List the contexts.",
      footer = {"", "Examples:", "  leasefs context ls", "  leasefs context ls -o name"})
  static final class Ls extends BaseCommand {
    @Override
    protected int run() {
      ContextFile file = settings().contexts();
      Listing listing = out().listing("IN USE", "NAME", "MASTERS", "CLUSTER", "DIRECTORY");
      file.contexts()
          .forEach(
              (name, context) -> {
                boolean current = file.inUse().filter(name::equals).isPresent();
                listing.add(
                    name,
                    Json.object(
                        "name", name,
                        "current", current,
                        "masters", context.masters(),
                        "cluster", context.cluster().orElse(null),
                        "folder", context.folder()),
                    current ? "*" : "",
                    name,
                    String.join(",", context.masters()),
                    context.cluster().orElse(""),
                    context.folder());
              });
      listing.finish();
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "add",
      description = "Save the address of a cluster under a name.",
      footer =
          """

          The cluster is not contacted. The first context becomes the current one.
          The paths given with --tls-cert, --tls-key and --tls-ca are saved with it.

          Examples:
            leasefs context add compose 127.0.0.1:9800 --use
            leasefs context add prod master.example.com:9800
          """)
  static final class Add extends BaseCommand {
    @Option(names = "--use", description = "Also make it the current context.")
    private boolean use;

    @Option(names = "-f", description = "Replace a context of the same name.")
    private boolean force;

    @Option(
        names = "--cluster-id",
        paramLabel = "ID",
        description = "Refuse any other cluster at these addresses.")
    private @Nullable String clusterId;

    @Parameters(index = "0", paramLabel = "NAME", description = "Name of the context.")
    private String name = "";

    @Parameters(
        index = "1..*",
        arity = "1..*",
        split = ",",
        hideParamSyntax = true,
        paramLabel = "HOST:PORT",
        description = "Addresses of the masters.")
    private List<String> masters = new ArrayList<>();

    @Override
    protected int run() throws IOException {
      ContextFile.checkName(name);
      List<String> addresses =
          LeaseFsConfig.of(String.join(",", masters)).masters().stream()
              .map(ServerAddress::toString)
              .toList();
      ContextFile file = settings().contexts();
      if (file.contexts().containsKey(name) && !force) {
        throw new LeaseFsException(
            ErrorCode.ALREADY_EXISTS,
            "context '" + name + "' exists already",
            "replace it with -f");
      }
      Optional<Credentials> credentials = settings().credentialFlags();
      credentials.ifPresent(files -> Tls.load(files)); // refuses unusable files
      String current = use ? name : file.inUse().orElse(name);
      file.with(
              name,
              new ContextFile.Context(addresses, "", Optional.ofNullable(clusterId), credentials),
              false)
          .using(current)
          .write();
      out().jsonAnswer("added", name, "masters", addresses, "current", current);
      note("added context '" + name + "'; the current context is '" + current + "'");
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "use",
      description = "Choose the cluster for later commands.",
      footer =
          """

          Examples:
            leasefs context add -f compose 127.0.0.1:9800
            leasefs context use compose
          """)
  static final class Use extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = "Name of the context.")
    private String name = "";

    @Override
    protected int run() throws Exception {
      settings().contexts().using(name).write();
      out().jsonAnswer("current", name);
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "rm",
      description = "Remove a context without changing its cluster.",
      footer =
          """

          Examples:
            leasefs context add old 127.0.0.1:9800
            leasefs context rm old
          """)
  static final class Rm extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = "Name of the context.")
    private String name = "";

    @Override
    protected int run() throws Exception {
      ContextFile file = settings().contexts();
      if (!file.contexts().containsKey(name)) {
        throw new LeaseFsException(
            ErrorCode.NOT_FOUND,
            "no context named '" + name + "'",
            "see them with 'leasefs context ls'");
      }
      file.without(name).write();
      out().jsonAnswer("removed", name);
      return ExitCode.DONE;
    }
  }
}
