package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.common.security.Identity;
import picocli.CommandLine.Command;

@Command(
    description = "Show your name, role and groups as the cluster sees them.",
    footer =
        """
        Examples:
          leasefs whoami
          leasefs whoami --json
        """)
final class WhoamiCommand extends BaseCommand {
  @Override
  protected int run() {
    Identity me = await(client().admin().identities().whoAmI()).orElse(null);
    if (me == null) {
      return done(Json.object("authenticated", false), "anonymous (this cluster does not use TLS)");
    }
    String groups = me.groups().isEmpty() ? "" : " groups=" + String.join(",", me.groups());
    return done(
        Json.object(
            "authenticated", true,
            "name", me.name(),
            "role", me.role().toString(),
            "groups", me.groups()),
        me.name() + " role=" + me.role() + groups);
  }
}
