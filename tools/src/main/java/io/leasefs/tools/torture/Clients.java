package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Opens the workloads' clients and closes them together. Not thread-safe. */
final class Clients implements AutoCloseable {
  private final MiniCluster cluster;
  private final Map<String, LeaseFsConfig> users = new HashMap<>();
  private final List<LeaseFs> opened = new ArrayList<>();

  Clients(MiniCluster cluster) {
    this.cluster = cluster;
  }

  boolean isSecure() {
    return cluster.clientConfig().credentials().isPresent();
  }

  LeaseFs admin() {
    return open(cluster.clientConfig());
  }

  /** A new client of a user who belongs to a group of the same name. */
  LeaseFs user(String name) {
    return user(name, UnaryOperator.identity());
  }

  LeaseFs user(String name, UnaryOperator<LeaseFsConfig> settings) {
    return open(settings.apply(config(name)));
  }

  LeaseFsConfig config(String user) {
    return users.computeIfAbsent(user, this::configOf);
  }

  private LeaseFsConfig configOf(String user) {
    LeaseFsConfig config = cluster.clientConfig();
    return isSecure()
        ? config.withCredentials(
            cluster.authority().issue(new Identity(user, Role.USER, List.of(user))))
        : config;
  }

  private LeaseFs open(LeaseFsConfig config) {
    LeaseFs client = LeaseFs.connect(config);
    opened.add(client);
    return client;
  }

  @Override
  public void close() {
    opened.forEach(LeaseFs::close);
  }
}
