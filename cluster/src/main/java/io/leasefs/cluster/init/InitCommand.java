package io.leasefs.cluster.init;

import com.google.common.collect.Maps;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.context.ContextFile;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.cluster.init.ClusterCertificates.Renewal;
import io.leasefs.cluster.init.Inventory.Host;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.common.text.Printable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs init}. */
@Command(
    description = "Write the certificates and settings of a secure cluster.",
    footer =
        """
        Every host gets a chunkserver. The first three of a new cluster also get a master and an S3
        gateway; with fewer hosts, the first does. A later run updates all files that name a host,
        and keeps your edits. Send the hosts their files afterwards. Only --remove contacts the
        cluster, to check that the servers have left it.
        Examples:
          leasefs init fs1 fs2 fs3 --disk /disk1/leasefs,/disk2/leasefs
          leasefs init fs4
          leasefs init --user etl --group data
          leasefs init --renew
        """)
public final class InitCommand extends BaseCommand {
  @Parameters(
      arity = "0..*",
      paramLabel = "HOST",
      description = "Names or IP addresses by which servers and clients reach the hosts.")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Where to write. Default: leasefs-cluster.")
  private String directory = "leasefs-cluster";

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Name of the administrator's context. Default: that of DIR.")
  private @Nullable String name;

  @Mixin private DiskOptions disks = new DiskOptions();

  @Option(names = "--with-master", description = "Also give these hosts a master and a gateway.")
  private boolean withMaster;

  @Option(names = "--remove", description = "Remove these hosts, after 'node rm' and 'masters rm'.")
  private boolean remove;

  @Option(
      names = {"-f", "--force"},
      description = "With --remove: do not contact the cluster.")
  private boolean force;

  @Option(names = "--renew", description = "Renew the certificates of all servers and users.")
  private boolean renew;

  @Option(names = "--renew-ca", description = "Like --renew, and also renew the CA for ten years.")
  private boolean renewCa;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description = "Write a user's certificate, and a file for 'context import'.")
  private @Nullable String userName;

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      split = ",",
      description = "Groups of that user.")
  private List<String> groups = new ArrayList<>();

  @Override
  protected int run() throws IOException {
    checkOptions();
    update(new ClusterDirectory(localPath(directory)));
    return ExitCode.DONE;
  }

  private void checkOptions() {
    if (hosts.isEmpty() && (remove || withMaster || disks.isGiven())) {
      throw usageError("name the hosts to which the options apply");
    }
    if (remove && (withMaster || disks.isGiven())) {
      throw usageError("--remove cannot be combined with --with-master or with directories");
    }
    if (force && !remove) {
      throw usageError("-f needs --remove");
    }
    if (!groups.isEmpty() && userName == null) {
      throw usageError("--group needs --user");
    }
    if (!hosts.isEmpty() && (renew || renewCa || userName != null)) {
      throw usageError("--renew, --renew-ca and --user take no hosts");
    }
  }

  private void update(ClusterDirectory files) throws IOException {
    Optional<Identity> user =
        Optional.ofNullable(userName).map(typed -> UserDirectory.identity(typed, groups));
    Inventory before = files.inventory();
    Inventory inventory =
        remove
            ? before.without(hosts)
            : before.with(hosts).withMasters(withMaster ? hosts : List.of());
    if (inventory.hosts().isEmpty()) {
      throw usageError("no host is given, and " + directory + " has none");
    }
    List<Host> named = (remove ? before : inventory).named(hosts);
    named.forEach(host -> disks.check(files.of(host)));
    ContextFile contexts = settings().contexts();
    Predicate<ContextFile.Context> isOwn = context -> files.isClusterOf(context, before);
    String context = contextName(contexts, isOwn);
    ContextFile.Context saved = contexts.contexts().get(context);
    if (saved != null && !isOwn.test(saved)) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          "context '" + context + "' exists already, and " + directory + " is not its cluster",
          "pass that cluster's --dir; for a new cluster, pass another --name or remove the context");
    }
    var updated =
        new ContextFile.Context(
            saved == null
                ? HostSettings.masterAddresses(inventory)
                : HostSettings.changeOfMasters(before, inventory).applyTo(saved.masters()),
            "",
            saved == null ? Optional.empty() : saved.cluster(),
            Optional.of(files.administrator()));
    if (remove && !force) {
      checkHaveLeft(named, updated.masters(), files.administrator());
    }

    ClusterCertificates certificates = files.certificates(renewal(), this::warn);
    files.change(before, inventory);
    if (saved != null && !saved.credentials().equals(updated.credentials())) {
      files.movedFrom(saved.credentials().orElseThrow());
      note("context '" + context + "' now uses " + directory);
    }
    if (!updated.equals(saved)) {
      contexts.update(now -> now.with(context, updated, saved == null));
    }
    files.complete(
        inventory, host -> named.contains(host) ? disks : new DiskOptions(), certificates);
    user.ifPresent(added -> files.users().add(added, certificates));
    files.users().complete(updated, certificates);

    if (user.isPresent()) {
      showUser(user.get().name(), files.users());
    } else {
      list(inventory, files);
    }
    if (saved == null) {
      note("the current context is now '" + context + "'");
    }
    if (user.isEmpty() || renewal() != Renewal.NOTHING) {
      adviseOnSize(before, inventory);
      adviseOnNextSteps(before, inventory, files.users());
    }
  }

  private Renewal renewal() {
    return renewCa ? Renewal.CERTIFICATES_AND_CA : renew ? Renewal.CERTIFICATES : Renewal.NOTHING;
  }

  /** Asks this directory's cluster, whichever context is the current one. */
  private void checkHaveLeft(List<Host> leaving, List<String> masters, Credentials administrator) {
    LeaseFsConfig config =
        LeaseFsConfig.of(String.join(",", masters))
            .withCredentials(administrator)
            .withProgram(new Program("leasefs " + commandName(), ""))
            .withShortLived(true);
    Set<String> servers = new HashSet<>();
    try (LeaseFs cluster = LeaseFs.connect(config)) {
      await(cluster.admin().nodes()).forEach(node -> servers.add(node.server().name()));
      await(cluster.admin().masters().list()).forEach(master -> servers.add(master.id().name()));
    } catch (LeaseFsException e) {
      throw e.hinting("start the cluster; if the host was never set up, add -f");
    }
    leaving.forEach(host -> host.checkHasLeft(servers));
  }

  private void showUser(String user, UserDirectory users) {
    String file = users.contextOf(user).toString();
    out().answer(Json.object("user", user, "file", file), Printable.of("wrote " + file));
    out().flush();
    note(
        "give that file to the user, who runs: leasefs context import %s %s.context"
            .formatted(user, user));
  }

  private String contextName(ContextFile contexts, Predicate<ContextFile.Context> isOwn) {
    if (name != null) {
      return ContextFile.checkName(name);
    }
    Path own = localPath(directory).toAbsolutePath().normalize().getFileName();
    return Maps.filterValues(contexts.contexts(), isOwn::test).keySet().stream()
        .findFirst()
        .orElseGet(() -> ContextFile.checkName(Objects.toString(own, "")));
  }

  private void list(Inventory inventory, ClusterDirectory files) {
    Listing listing = out().listing("HOST", "SERVERS", "FILES");
    for (Host host : inventory.hosts()) {
      List<String> servers =
          host.hasMaster()
              ? List.of(host.chunkServer(), host.master(), HostSettings.GATEWAY)
              : List.of(host.chunkServer());
      String path = files.of(host).toString();
      listing.add(
          host.name(),
          Json.object("host", host.name(), "servers", servers, "directory", path),
          host.name(),
          String.join(",", servers),
          path);
    }
    listing.finish();
    out().flush();
  }

  private void adviseOnSize(Inventory before, Inventory inventory) {
    if (inventory.hosts().size() == 1) {
      warn("with one host, files have one replica");
    } else if (before.hosts().size() == 1) {
      warn(
          "files gain replicas once you have also sent "
              + before.hosts().getFirst().name()
              + " its files and restarted its master");
    }
    if (inventory.hosts().size() == 2) {
      warn("with two hosts, writes to replicated files stop while either is down");
    }
    if (inventory.masters().size() == 1) {
      note("there is one master; see docs/reference/deployment.md to run three");
    }
    if (inventory.masters().size() == 2) {
      warn("with two masters, the cluster stops while either is down");
    }
  }

  private void adviseOnNextSteps(Inventory before, Inventory inventory, UserDirectory users)
      throws IOException {
    boolean existed = !before.hosts().isEmpty();
    boolean grew = inventory.hosts().size() > before.hosts().size();
    if (existed && grew && !withMaster) {
      note("without --with-master, added hosts get only a chunkserver; they replace no other host");
      note("to correct a name before any host is set up, remove " + directory + " and its context");
    }
    note(grew ? "install the package on each host, and then run:" : "send each host its files:");
    note("  tar -chC " + directory + "/hosts/HOST . | ssh HOST sudo leasefs-setup");
    List<String> joining =
        ListChange.between(HostSettings.peers(before), HostSettings.peers(inventory)).added();
    if (existed && !joining.isEmpty()) {
      note("then run: leasefs masters add " + String.join(" ", joining));
    }
    if (!users.names().isEmpty()
        && (renewal() != Renewal.NOTHING || !before.masters().equals(inventory.masters()))) {
      note(
          "give the users their new files from "
              + directory
              + "/users, for 'leasefs context import -f'");
    }
  }
}
