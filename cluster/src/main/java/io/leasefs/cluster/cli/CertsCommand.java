package io.leasefs.cluster.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.Comparators;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.output.Json;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.common.text.Printable;
import io.leasefs.server.certs.CertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs certs init|issue|renew|renew-ca|trust}. */
@Command(
    description = "Create a CA and issue certificates for a secure cluster.",
    subcommands = {
      CertsCommand.Init.class,
      CertsCommand.Issue.class,
      CertsCommand.Renew.class,
      CertsCommand.RenewCa.class,
      CertsCommand.Trust.class
    },
    footer =
        """
        These commands work on local files and do not contact a cluster.
        Examples:
          leasefs certs init --dir lab-ca
          leasefs certs issue etl --dir lab-ca
        """)
public final class CertsCommand extends CommandGroup {
  private static final Instant LATEST_X509_DATE = Instant.parse("9999-12-31T23:59:59Z");

  abstract static class InDirectory extends BaseCommand {
    @Option(
        names = "--dir",
        paramLabel = "DIR",
        description = "Directory of the CA. Default: certs.")
    private String directory = "certs";

    abstract int runIn(Path directory);

    @Override
    protected final int run() {
      return runIn(localPath(directory));
    }

    final int printCa(String outcome, Path directory, Instant expiry) {
      return done(
          Json.object("ca", directory.resolve("ca.crt").toString(), "expires", expiry.toString()),
          Printable.of(outcome + " in " + directory + ", valid until " + expiry));
    }
  }

  @Command(
      name = "init",
      description = "Create a certificate authority.",
      footer =
          """
          Writes ca.crt and ca.key, valid for ten years. Whoever has ca.key controls the cluster;
          servers and clients do not need it. An existing CA is never replaced.
          Examples:
            leasefs certs init
            leasefs certs init --dir prod-ca
          """)
  static final class Init extends InDirectory {
    @Override
    int runIn(Path directory) {
      return printCa("created a CA", directory, CertificateAuthority.create(directory).expiry());
    }
  }

  @Command(
      name = "issue",
      description = "Issue a certificate for a user or a server.",
      footer =
          """
          Writes NAME.crt and NAME.key. A chunkserver's NAME is its --name, and a master's is
          'master' followed by its --id. Running processes load a renewed certificate by themselves.
          Examples:
            leasefs certs init --dir pki && leasefs certs issue etl --dir pki --group data
            leasefs certs issue master1 --dir pki --role master --host m1.example.org
          """)
  static final class Issue extends InDirectory {
    @Parameters(paramLabel = "NAME", description = "Name of the user or server.")
    private String name = "";

    @Option(
        names = "--role",
        paramLabel = "ROLE",
        description = "user, admin, chunkserver or master. Default: user.")
    private String role = "user";

    @Option(names = "--group", paramLabel = "GROUP", split = ",", description = "Groups of a user.")
    private List<String> groups = new ArrayList<>();

    @Option(
        names = "--host",
        paramLabel = "HOST",
        split = ",",
        description = "All DNS names and IP addresses of a server. Default: loopback.")
    private List<String> hosts = new ArrayList<>();

    @Option(
        names = "--days",
        paramLabel = "N",
        description = "Validity, at most that of the CA. Default: 365.")
    private int days = 365;

    @Option(
        names = "--out",
        paramLabel = "DIR",
        description = "Write the files here, with a copy of ca.crt. Default: --dir.")
    private @Nullable String target;

    @Option(
        names = {"-f", "--force"},
        description = "Replace an existing certificate and key.")
    private boolean force;

    @Override
    int runIn(Path directory) {
      Identity identity = new Identity(name, Role.parse(role), groups);
      List<String> names = hostsOf(identity);
      Instant wanted = inDays(days);
      CertificateAuthority authority = CertificateAuthority.open(directory);
      Path into = target == null ? directory : localPath(target);
      Credentials files = Credentials.in(into, name);
      if (!force && (Files.exists(files.cert()) || Files.exists(files.key()))) {
        throw new LeaseFsException(
            ErrorCode.ALREADY_EXISTS,
            into + " already has a certificate or key for " + name,
            "renew it with -f");
      }
      Instant expiry = limited(wanted, authority, directory);
      authority.issue(
          identity, names, Instant.now().minus(CertificateAuthority.BACKDATING), expiry, into);
      return done(
          Json.object(
              "name",
              name,
              "role",
              role,
              "groups",
              identity.groups(),
              "hosts",
              names,
              "expires",
              expiry.toString(),
              "cert",
              files.cert().toString(),
              "key",
              files.key().toString(),
              "ca",
              files.ca().toString()),
          "issued a certificate for %s, valid until %s%nuse it with %s"
              .formatted(identity, expiry, Printable.of(String.join(" ", files.flags()))));
    }

    private List<String> hostsOf(Identity identity) {
      if (identity.role() == Role.MASTER && !name.matches("master[0-9]+")) {
        throw invalid(
            "'" + name + "' is not the name of a master", "use master1 for the master with --id 1");
      }
      boolean server = identity.role() == Role.MASTER || identity.role() == Role.CHUNKSERVER;
      if (!server && identity.role() != Role.ADMIN && !hosts.isEmpty()) {
        throw invalid(
            "--host is only for servers",
            "add --role master, --role chunkserver, or --role admin for an S3 gateway");
      }
      return server && hosts.isEmpty() ? CertificateAuthority.LOOPBACK : hosts;
    }
  }

  @Command(
      name = "renew",
      description = "Extend the certificate of a user or a server.",
      footer =
          """
          Replaces FILE. The key, name, role, groups and hosts stay, and the key is not needed.
          Examples:
            leasefs certs init --dir a && leasefs certs issue al --dir a
            leasefs certs renew a/al.crt --dir a
            leasefs certs renew a/al.crt --dir a --days 90
          """)
  static final class Renew extends InDirectory {
    @Parameters(paramLabel = "FILE", description = "The certificate, such as etl.crt.")
    private String file = "";

    @Option(
        names = "--days",
        paramLabel = "N",
        description = "Validity, at most that of the CA. Default: 365.")
    private int days = 365;

    @Override
    int runIn(Path directory) {
      CertificateAuthority authority = CertificateAuthority.open(directory);
      Instant expiry = limited(inDays(days), authority, directory);
      Identity identity = authority.renew(localPath(file), expiry);
      return done(
          Json.object(
              "name",
              identity.name(),
              "cert",
              localPath(file).toString(),
              "expires",
              expiry.toString()),
          "renewed the certificate of " + identity + ", valid until " + expiry);
    }
  }

  @Command(
      name = "renew-ca",
      description = "Extend the certificate of a CA.",
      footer =
          """
          Replaces ca.crt and keeps the key, so all issued certificates stay valid.
          Afterwards, copy ca.crt to all servers and clients.
          Examples:
            leasefs certs init --dir old-ca && leasefs certs renew-ca --dir old-ca
            leasefs certs renew-ca --dir old-ca --days 7300
          """)
  static final class RenewCa extends InDirectory {
    @Option(names = "--days", paramLabel = "N", description = "Validity. Default: 3650.")
    private int days = 3650;

    @Override
    int runIn(Path directory) {
      Instant expiry = inDays(days);
      CertificateAuthority.open(directory).renewSelf(expiry);
      return printCa("renewed the CA", directory, expiry);
    }
  }

  @Command(
      name = "trust",
      description = "Add a CA to a file of trusted CAs.",
      footer =
          """
          Replaces an earlier certificate of the same CA, and removes other CAs that have expired.
          Examples:
            leasefs certs init --dir new-ca && leasefs certs trust --dir new-ca --out fs1
            leasefs certs trust --dir new-ca --out fs2
          """)
  static final class Trust extends InDirectory {
    @Option(
        names = "--out",
        paramLabel = "DIR",
        required = true,
        description = "Directory whose ca.crt is created or extended.")
    private String target = "";

    @Override
    int runIn(Path directory) {
      Path file = localPath(target).resolve("ca.crt");
      if (Files.exists(file.resolveSibling("ca.key"))) {
        throw invalid(
            target + " is the directory of a CA", "name a server's or a user's directory");
      }
      int count = CertificateAuthority.open(directory).addTo(file);
      return done(
          Json.object("ca", file.toString(), "trusted", count),
          Printable.of("trusted CAs in " + file + ": " + count));
    }
  }

  private static Instant inDays(int days) {
    if (days < 1) {
      throw invalid("--days must be at least 1, not " + days);
    }
    Instant end = Instant.now().truncatedTo(ChronoUnit.SECONDS).plus(Duration.ofDays(days));
    return Comparators.min(end, LATEST_X509_DATE);
  }

  private static Instant limited(Instant wanted, CertificateAuthority authority, Path directory) {
    if (authority.expiry().isBefore(Instant.now())) {
      throw invalid(
          "the CA in " + directory + " expired at " + authority.expiry(),
          "renew it with 'leasefs certs renew-ca'");
    }
    return Comparators.min(wanted, authority.expiry());
  }
}
