package io.leasefs.console;

import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.admin.Audience;
import io.leasefs.server.admin.MasterPlugin;

/** Installs the console's pages on a master. */
public final class Console implements MasterPlugin {
  @Override
  public AutoCloseable install(AdminServer server, Host host) {
    Leader leader = new Leader(host, server.tls());
    Recorder recorder = new Recorder(host, leader);
    FailoverActions actions = new FailoverActions(host, leader);
    Overview overview = new Overview(host, leader, recorder, actions);
    FileBrowser browser = new FileBrowser(leader);

    server.enableLogin();
    server.setHome(new StaticFiles());
    server.add("/console/overview", Audience.ADMIN, new JsonPage("GET", overview::get));
    server.add("/console/masters", Audience.ADMIN, new JsonPage("GET", _ -> overview.masters()));
    server.add("/console/cache", Audience.ADMIN, new JsonPage("GET", _ -> overview.cacheHolders()));
    server.add("/console/files", Audience.ADMIN, new JsonPage("GET", browser::get));
    server.add("/console/action", Audience.ADMIN, new JsonPage("POST", actions::run));
    recorder.start();
    return () -> {
      actions.close();
      recorder.close();
      leader.close();
    };
  }
}
