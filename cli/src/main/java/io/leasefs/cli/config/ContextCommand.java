package io.leasefs.cli.config;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.context.ContextFile;
import io.leasefs.cli.context.ExportedContext;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.json.JsonText;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs context ls|add|export|import|use|rm}. */
@Command(
    description = "Save cluster addresses under names and switch between them.",
    subcommands = {
      ContextCommand.Ls.class,
      ContextCommand.Add.class,
      ContextCommand.Export.class,
      ContextCommand.Import.class,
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
          .forEach((name, context) -> {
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

  /** A command that saves a context under a name. */
  abstract static class Saving extends BaseCommand {
    @Option(names = "--use", description = "Also make it the current context.")
    private boolean use;

    @Option(
        names = {"-f", "--force"},
        description = "Replace a context of the same name.")
    private boolean force;

    @Parameters(index = "0", paramLabel = "NAME", description = "Name of the context.")
    private String name = "";

    abstract ContextFile.Context context(ContextFile file, String name) throws IOException;

    @Override
    protected final int run() throws IOException {
      ContextFile.checkName(name);
      ContextFile file = settings().contexts();
      checkFree(file);
      ContextFile.Context context = context(file, name);
      String current = file.update(now -> added(now, context)).current().orElseThrow();
      out().jsonAnswer("added", name, "masters", context.masters(), "current", current);
      note("added context '" + name + "'; the current context is '" + current + "'");
      return ExitCode.DONE;
    }

    private ContextFile added(ContextFile file, ContextFile.Context context) {
      checkFree(file);
      return file.with(name, context, /* use= */ false)
          .using(use ? name : file.inUse().orElse(name));
    }

    private void checkFree(ContextFile file) {
      if (file.contexts().containsKey(name) && !force) {
        throw new LeaseFsException(
            ErrorCode.ALREADY_EXISTS,
            "context '" + name + "' exists already",
            "replace it with -f");
      }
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
  static final class Add extends Saving {
    @Option(
        names = "--cluster-id",
        paramLabel = "ID",
        description = "Refuse any other cluster at these addresses.")
    private @Nullable String clusterId;

    @Parameters(
        index = "1..*",
        arity = "1..*",
        split = ",",
        hideParamSyntax = true,
        paramLabel = "HOST:PORT",
        description = "Addresses of the masters.")
    private List<String> masters = new ArrayList<>();

    @Override
    ContextFile.Context context(ContextFile file, String name) {
      List<String> addresses =
          LeaseFsConfig.of(String.join(",", masters)).masters().stream()
              .map(ServerAddress::toString)
              .toList();
      Optional<Credentials> credentials = settings().credentialFlags();
      credentials.ifPresent(files -> Tls.load(files)); // refuses unusable files
      return new ContextFile.Context(addresses, "", Optional.ofNullable(clusterId), credentials);
    }
  }

  @Command(
      name = "export",
      description = "Print the masters and credentials in use, for another machine.",
      footer =
          """

          The output contains the private key. To export another user's, pass --tls-cert, --tls-key
          and --tls-ca. The cluster is not contacted.

          Examples:
            (umask 077; leasefs context export >prod.context)
            leasefs context export | leasefs context import copy -
          """)
  static final class Export extends BaseCommand {
    @Override
    protected int run() {
      LeaseFsConfig config = settings().commandConfig();
      config.credentials().ifPresent(files -> Tls.load(files)); // refuses unusable files
      var exported =
          new ExportedContext(
              config.masters().stream().map(ServerAddress::toString).toList(),
              config.clusterId(),
              config.credentials().map(ExportedContext.Pems::read));
      return done(exported.json(), JsonText.pretty(exported.json()));
    }
  }

  @Command(
      name = "import",
      description = "Add a context from 'context export' or 'init --user'.",
      footer =
          """

          The certificate and key are copied to the directory NAME.tls, beside config.yaml.
          Import a renewed file with -f; running clients then load its certificate.

          Examples:
            leasefs context export >prod.context
            leasefs context import prod prod.context --use
          """)
  static final class Import extends Saving {
    @Parameters(
        index = "1",
        paramLabel = "FILE",
        description = "A local file, or - for standard input.")
    private String source = "";

    @Override
    ContextFile.Context context(ContextFile file, String name) throws IOException {
      String shown = source.equals("-") ? "standard input" : source;
      String text;
      try (InputStream in = openInput(source)) {
        text = TextFiles.read(in);
      } catch (IOException e) {
        throw LeaseFsException.invalid(
            shown + ": cannot be read: " + e.getMessage(),
            "name a readable file from 'leasefs context export'");
      }
      return ExportedContext.parse(text, shown).install(file, name, shown);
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
      settings().contexts().update(file -> file.using(name));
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
      file.require(name);
      file.update(now -> now.without(name));
      out().jsonAnswer("removed", name);
      return ExitCode.DONE;
    }
  }
}
