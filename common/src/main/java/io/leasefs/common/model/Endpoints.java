package io.leasefs.common.model;

/**
 * The two advertised addresses of a server; a client receives the one that matches the listener it
 * connected to.
 *
 * @param internal for peers, and for clients inside the servers' network
 * @param external for clients outside it; equal to internal if there is only one network
 */
public record Endpoints(ServerAddress internal, ServerAddress external) {
  /** Uses one address for both networks. */
  public static Endpoints of(ServerAddress both) {
    return new Endpoints(both, both);
  }
}
