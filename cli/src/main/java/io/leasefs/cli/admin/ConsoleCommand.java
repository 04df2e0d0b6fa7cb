package io.leasefs.cli.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.StrictHosts;
import io.leasefs.common.rpc.tls.Tls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    description = "Print a link to the web console.",
    footer =
        """
        In secure mode the link logs in one browser with your identity, and must be opened
        within 5 minutes.

        Examples:
          leasefs console
          leasefs console --json
        """)
final class ConsoleCommand extends BaseCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "HOST:PORT",
      description = "A master's admin port. Default: the leader's.")
  private @Nullable String address;

  @Override
  protected int run() throws InterruptedException {
    ServerAddress admin = address == null ? findAdminPort() : ServerAddress.parse(address);
    Optional<Credentials> credentials = settings().clientConfig().credentials();
    String url =
        credentials.isEmpty()
            ? "http://" + admin + "/"
            : "https://" + admin + "/#login=" + loginCode(admin, credentials.get());
    return done(Json.object("url", url), url);
  }

  private ServerAddress findAdminPort() {
    MastersApi.MasterStatus master =
        await(client().admin().masters().list()).stream()
            .filter(one -> one.adminAddress().isPresent() && one.address().isPresent())
            .min(Comparator.comparing(MastersApi.MasterStatus::state))
            .orElseThrow(() ->
                new LeaseFsException(
                    ErrorCode.STARTING, "no master has an admin port yet", "try again"));
    ServerAddress admin = master.adminAddress().orElseThrow();
    boolean wildcard = admin.host().matches("[0.:]+");
    return wildcard
        ? new ServerAddress(master.address().orElseThrow().host(), admin.port())
        : admin;
  }

  private String loginCode(ServerAddress admin, Credentials credentials)
      throws InterruptedException {
    StrictHosts.require("the admin port", admin);
    HttpResponse<String> response;
    try (HttpClient http =
        HttpClient.newBuilder().sslContext(Tls.load(credentials).jdkContext()).build()) {
      response =
          http.send(
              HttpRequest.newBuilder(URI.create("https://" + admin + "/auth/code"))
                  .timeout(Duration.ofNanos(timeoutNanos()))
                  .POST(HttpRequest.BodyPublishers.noBody())
                  .build(),
              HttpResponse.BodyHandlers.ofString());
    } catch (SSLException e) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          "TLS with " + admin + " failed: " + e.getMessage(),
          "check your certificate, and that the master's names this host",
          e);
    } catch (IOException | IllegalArgumentException e) {
      throw new LeaseFsException(
          ErrorCode.UNREACHABLE,
          "the admin port " + admin + " cannot be reached",
          "give its address as seen from here: leasefs console HOST:PORT",
          e);
    }
    String body = response.body().strip();
    if (response.statusCode() == 401 || response.statusCode() == 403) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          admin + ": " + body,
          "the console needs a certificate with the role user or admin");
    }
    if (response.statusCode() != 200 || !body.matches("[0-9a-f]+")) {
      throw invalid(
          admin + " serves no console (HTTP " + response.statusCode() + ")",
          "give the admin port of a master");
    }
    return body;
  }
}
