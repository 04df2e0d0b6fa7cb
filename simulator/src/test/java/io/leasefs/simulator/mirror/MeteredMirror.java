package io.leasefs.simulator.mirror;

import io.leasefs.common.model.FilePath;
import io.leasefs.mirror.Mirror;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.world.Sites;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Lets a script run a mirror from the first site to the second under {@link TrafficRules}. */
public final class MeteredMirror {
  private final MirroredDirectory source;
  private final MirroredDirectory standby;
  private final MirrorProcess process;
  private final TrafficRules traffic;

  public MeteredMirror(EventLoop loop, Sites sites, FilePath directory) {
    source = new MirroredDirectory(sites.both().getFirst(), directory);
    standby = new MirroredDirectory(sites.both().getLast(), directory);
    process = new MirrorProcess(sites, "mirror");
    var losses = new Losses(loop, loop.random());
    var rounds = new RoundRules(loop, losses, source, standby);
    traffic = new TrafficRules(loop, rounds, losses);
    rounds.observe(traffic);
    traffic.watch(source, List.of(process));
  }

  public Host host() {
    return process.host;
  }

  /** Kills the present command, and starts one that brings the standby up to the present. */
  public CompletableFuture<Boolean> runOnce(MirrorOptions options) {
    return process.run((events, started) ->
        new Mirror(options, events).runOnce(source.connect(started), standby.connect(started)));
  }

  /** Reports a violation to the loop if too much has been sent so far. */
  public void check() {
    traffic.check();
  }
}
