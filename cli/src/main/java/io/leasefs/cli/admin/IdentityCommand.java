package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Identity;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs identity revoke|restore|revoked}. */
@Command(
    description = "Revoke identities and restore them.",
    subcommands = {
      IdentityCommand.Revoke.class,
      IdentityCommand.Restore.class,
      IdentityCommand.Revoked.class
    },
    footer =
        """
        Examples:
          leasefs identity revoke etl
          leasefs identity revoked
        """)
final class IdentityCommand extends CommandGroup {
  @Command(
      name = "revoke",
      description = "Refuse every certificate with this name.",
      footer =
          """
          Also ends the identity's open calls and streams. Its files remain, and its locks expire.
          A running chunkserver that reads or writes depend on is revoked only with --force.

          Examples:
            leasefs identity revoke etl
            leasefs identity revoke analyst --json
          """)
  static final class Revoke extends BaseCommand {
    @Option(names = "--force", description = "Revoke a chunkserver even if the cluster needs it.")
    private boolean force;

    @Parameters(paramLabel = "NAME", description = "Name of a user or server.")
    private String name = "";

    @Override
    protected int run() {
      Identity.checkName(name);
      IdentityApi identities = client().admin().identities();
      boolean secure = await(identities.whoAmI()).isPresent();
      if (secure && !force) {
        checkNotNeeded();
      }
      await(identities.setRevoked(name, true));
      if (!secure) {
        warn("this has no effect until the cluster uses TLS");
      }
      return done(Json.object("name", name, "revoked", true), name + " is revoked");
    }

    /** For a chunkserver, a revocation has the effect of a stop. */
    private void checkNotNeeded() {
      List<NodeStatus> nodes = await(client().admin().nodes());
      List<ServerId> running =
          nodes.stream()
              .filter(node -> node.server().name().equals(name) && node.session().value() != 0)
              .map(NodeStatus::server)
              .toList();
      if (running.isEmpty()) {
        return;
      }
      RemainingNodes.withoutNodes(nodes, running).requireEnough(name);
      Optional<String> obstacle = await(client().admin().checkStop(running));
      if (obstacle.isPresent()) {
        throw new LeaseFsException(
            ErrorCode.TOO_FEW_SERVERS,
            name + " cannot stop: " + obstacle.get() + "; add --force to go on",
            "'leasefs node drain " + name + " --wait' moves its replicas first");
      }
    }
  }

  @Command(
      name = "restore",
      description = "Undo a revocation.",
      footer =
          """
          Every unexpired certificate with this name works again. Exits with 3 if it is not revoked.

          Examples:
            leasefs identity revoke etl
            leasefs identity restore etl
          """)
  static final class Restore extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = "A revoked name.")
    private String name = "";

    @Override
    protected int run() {
      Identity.checkName(name);
      IdentityApi identities = client().admin().identities();
      if (!await(identities.revoked(0)).names().contains(name)) {
        throw new LeaseFsException(
            ErrorCode.NOT_FOUND, name + " is not revoked", "see 'leasefs identity revoked'");
      }
      await(identities.setRevoked(name, false));
      return done(Json.object("name", name, "revoked", false), name + " is no longer revoked");
    }
  }

  @Command(
      name = "revoked",
      description = "List the revoked names.",
      footer =
          """
          Examples:
            leasefs identity revoked
            leasefs identity revoked --json
          """)
  static final class Revoked extends BaseCommand {
    @Override
    protected int run() {
      Listing listing = out().listing("NAME", "SINCE");
      for (IdentityApi.Revocation entry :
          await(client().admin().identities().revoked(0)).entries()) {
        String since = Quantities.instant(entry.revokedMillis());
        listing.add(
            entry.name(), Json.object("name", entry.name(), "since", since), entry.name(), since);
      }
      listing.finish();
      return ExitCode.DONE;
    }
  }
}
