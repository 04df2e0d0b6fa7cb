package io.leasefs.console;

import static io.leasefs.server.admin.Audience.ADMIN;
import static io.leasefs.server.admin.Audience.CLIENT;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Identity;
import io.leasefs.server.admin.AdminPage;
import io.leasefs.server.admin.AdminRequest;
import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.admin.ConsoleAccess;
import io.leasefs.server.admin.MasterPlugin;
import io.leasefs.server.threads.TimerThread;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Installs the console's pages on a master. */
public final class Console implements MasterPlugin {
  /** What the page may offer. {@code user} is empty without TLS. */
  record Session(ServerId master, Optional<String> user, boolean admin, ConsoleAccess access) {}

  @Override
  public AutoCloseable install(AdminServer server, Host host) {
    Leader leader = new Leader(host, server.tls());
    Recorder recorder = new Recorder(host, leader);
    History history = new History(host, leader);
    FailoverActions actions = new FailoverActions(host, leader);
    Overview overview = new Overview(host, leader, recorder, actions, history);
    UserClients clients = new UserClients(leader::connect, System::nanoTime);
    PausedSurveys surveys = new PausedSurveys(System::nanoTime);
    TimerThread timer = new TimerThread("console-clients");

    server.enableLogin();
    server.setHome(new StaticFiles());
    server.add("/console/session", CLIENT, get(request -> session(request, host)));
    server.add("/console/masters", CLIENT, get(_ -> overview.masters()));
    server.add("/console/overview", ADMIN, get(overview::get));
    server.add("/console/history", ADMIN, get(history::get));
    server.add("/console/cache", ADMIN, get(_ -> overview.cacheHolders()));
    server.add("/console/problems", ADMIN, get(clients, Overview::problems));
    server.add("/console/action", ADMIN, new JsonPage("POST", actions::run));
    server.add(
        "/console/space",
        CLIENT,
        get(clients, new SpacePage(leader, surveys, System::nanoTime)::get));
    server.add("/console/clients", CLIENT, get(clients, ClientPages::list));
    server.add("/console/client", CLIENT, get(clients, ClientPages::one));
    server.add("/console/activity", CLIENT, get(clients, ClientPages::activity));
    addFilePages(server, host.access(), leader, clients);
    recorder.start();
    freeIdle(timer, clients, surveys);
    return () -> {
      try (leader;
          recorder;
          history;
          clients;
          timer) {
        actions.close();
      }
    };
  }

  private static void addFilePages(
      AdminServer server, ConsoleAccess access, Leader leader, UserClients clients) {
    Quotas quotas = new Quotas(leader);
    FileTransfers transfers = new FileTransfers(access, clients);
    server.add("/console/files", CLIENT, get(new FileBrowser(leader, clients, quotas)::get));
    server.add("/console/trash", CLIENT, get(clients, TrashBrowser::list));
    server.add(
        "/console/change", CLIENT, new JsonPage("POST", new FileChanges(access, clients)::apply));
    server.add(
        "/console/download",
        CLIENT,
        request -> JsonPage.checked("GET", request, () -> transfers.download(request)));
    server.add("/console/snapshots", CLIENT, get(clients, SnapshotBrowser::list));
    server.add("/console/diff", CLIENT, get(clients, SnapshotBrowser::diff));
    VersionBrowser versions = new VersionBrowser(access, clients);
    server.add("/console/versions", CLIENT, get(clients, VersionBrowser::list));
    server.add("/console/check-restore", CLIENT, get(versions::preview));
    server.add("/console/restore", CLIENT, new JsonPage("POST", versions::restore));
    server.add("/console/check-upload", CLIENT, get(transfers::checkUpload));
    server.addUpload(
        "/console/upload",
        CLIENT,
        (request, body) ->
            JsonPage.checked("POST", request, () -> transfers.upload(request, body)));
  }

  private static AdminPage get(Function<AdminRequest, Object> handler) {
    return new JsonPage("GET", handler);
  }

  private static AdminPage get(
      UserClients clients, BiFunction<LeaseFs, AdminRequest, Object> handler) {
    return get(request -> clients.call(request, client -> handler.apply(client, request)));
  }

  private static Session session(AdminRequest request, Host host) {
    Optional<Identity> caller = request.caller();
    return new Session(
        host.self(),
        caller.map(Identity::name),
        caller.map(Identity::isSuperuser).orElse(true),
        host.access());
  }

  private static void freeIdle(TimerThread timer, UserClients clients, PausedSurveys surveys) {
    var _ =
        timer.after(
            UserClients.IDLE_NANOS,
            () -> {
              freeIdle(timer, clients, surveys);
              surveys.dropIdle();
              clients.closeIdle();
            });
  }
}
