package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.Sites;
import java.util.concurrent.CompletableFuture;

/** Two scripted clusters of three chunkservers each, on one event loop. */
final class TwoSiteScript implements AutoCloseable {
  private static final long CALL_LIMIT_NANOS = 120 * Script.SECOND;

  final Script main;
  final Script dr;
  final Sites sites;
  private int hosts;

  /** Each site has one master. */
  TwoSiteScript(long seed) {
    this(new Script(seed, 3), 1, FeatureLevel.NEWEST);
  }

  private TwoSiteScript(Script main, int drMasters, FeatureLevel drLevel) {
    this.main = main;
    this.dr = main.addSite(drMasters, drLevel);
    this.sites = new Sites(main.world, dr.world);
  }

  static TwoSiteScript withThreeMasters(long seed) {
    return new TwoSiteScript(Script.withThreeMasters(seed, 3), 3, FeatureLevel.NEWEST);
  }

  static TwoSiteScript of(int chunkServers, FeatureLevel mainLevel, FeatureLevel drLevel) {
    return new TwoSiteScript(Script.atLevel(1, chunkServers, mainLevel), 1, drLevel);
  }

  /** Starts a process on a new host that reaches both sites, unless one is cut off later. */
  SimulatedProcess sharedProcess() {
    return sites.addSharedHost("shared" + ++hosts).begin();
  }

  /** A client inside a site, which it reaches even while that is cut off. */
  PlainClient client(Script site) {
    return client(site, site.world.addClientHost("user" + ++hosts).begin());
  }

  PlainClient client(Script site, SimulatedProcess process) {
    return new PlainClient(site.world, process);
  }

  /** Waits for a call that must succeed. */
  <T> T await(CompletableFuture<T> call) {
    main.until(CALL_LIMIT_NANOS, "an answer", call::isDone);
    return call.join();
  }

  /** Waits for a call that must fail. */
  LeaseFsException failureOf(CompletableFuture<?> call) {
    main.until(CALL_LIMIT_NANOS, "an answer", call::isDone);
    assertThat(call).isCompletedExceptionally();
    return Futures.failureOf(call.exceptionNow());
  }

  /** Checks the invariants of both clusters. */
  @Override
  public void close() {
    main.world.check();
    dr.world.check();
    main.close();
    assertThat(main.loop.violation()).isNull();
  }
}
