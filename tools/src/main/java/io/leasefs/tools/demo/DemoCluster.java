package io.leasefs.tools.demo;

import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClusterEvent;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** The cluster that a demo acts on. May be called from any thread. */
interface DemoCluster {
  LeaseFsConfig clientConfig();

  /**
   * Checks that faults can be injected, before anything is written.
   *
   * @throws LeaseFsException with PERMISSION if they cannot
   */
  void check();

  /** Returns the means to warm up newly started servers, or empty if they were already running. */
  Optional<Rehearsal> rehearsal();

  /** Operations that only a demo's own cluster allows. */
  interface Rehearsal {
    /** Kills and restarts a server, and waits until it is ready. */
    void killAndRestart(String server);
  }

  /** Kills a server with SIGKILL. */
  void kill(String server);

  /** Freezes a server for at least this long. */
  void freeze(String server, long nanos);

  /** Resumes a frozen server, or waits until the time given to {@link #freeze} has resumed it. */
  void thaw(String server);

  /** Returns the events of all servers, including dead ones. */
  List<ClusterEvent> recordedEvents() throws IOException;
}
