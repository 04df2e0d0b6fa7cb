package io.leasefs.console;

import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.admin.MasterPlugin;

/** Installs the console's pages on a master. */
public final class Console implements MasterPlugin {
  @Override
  public AutoCloseable install(AdminServer server, Host host) {
    Leader leader = new Leader(host);
    Recorder recorder = new Recorder(host, leader);
    FailoverActions actions = new FailoverActions(host, leader);
    Overview overview = new Overview(host, leader, recorder, actions);
    FileBrowser browser = new FileBrowser(leader);

    server.setHome(new StaticFiles());
    server.add("/console/overview", new JsonPage("GET", overview::get));
    server.add("/console/masters", new JsonPage("GET", _ -> overview.masters()));
    server.add("/console/cache", new JsonPage("GET", _ -> overview.cacheHolders()));
    server.add("/console/files", new JsonPage("GET", browser::get));
    server.add("/console/action", new JsonPage("POST", actions::run));
    recorder.start();
    return () -> {
      actions.close();
      recorder.close();
      leader.close();
    };
  }
}
