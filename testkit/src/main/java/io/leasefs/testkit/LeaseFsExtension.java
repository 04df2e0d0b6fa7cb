package io.leasefs.testkit;

import io.leasefs.client.LeaseFs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A JUnit 5 extension that runs a {@link MiniCluster} for a test class and supplies parameters of
 * type {@link LeaseFs} and {@link MiniCluster}. It requires JDK 25 and JUnit 5.13 or later.
 *
 * <p>The tests of a class share the cluster and its files. Servers that one test killed are
 * restarted before the next. Each test gets its own client, which is closed when the test ends.
 */
public final class LeaseFsExtension
    implements BeforeAllCallback, BeforeEachCallback, ParameterResolver {
  private static final String STOP_DELAY = "--repair-delay-stop";
  private static final Namespace NAMESPACE = Namespace.create(LeaseFsExtension.class);

  private final int chunkServers;
  private final List<String> masterFlags;

  /** Three chunkservers with default settings; used by {@code @ExtendWith}. */
  public LeaseFsExtension() {
    this(3);
  }

  /**
   * For a static {@code @RegisterExtension} field.
   *
   * @param chunkServers the number of chunkservers, 1 to 32
   * @param masterFlags flags of {@code leasefs master}, such as {@code "--lease-ttl", "3s"}
   */
  public LeaseFsExtension(int chunkServers, String... masterFlags) {
    this.chunkServers = chunkServers;
    this.masterFlags = new ArrayList<>(List.of(masterFlags));
    // A test that stops a server should not have to wait minutes for repair.
    if (this.masterFlags.stream().noneMatch(flag -> flag.startsWith(STOP_DELAY))) {
      this.masterFlags.addAll(List.of(STOP_DELAY, "0s"));
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    MiniCluster _ = cluster(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    cluster(context).restartAll();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == LeaseFs.class || type == MiniCluster.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    MiniCluster cluster = cluster(context);
    if (parameter.getParameter().getType() == MiniCluster.class) {
      return cluster;
    }
    return Objects.requireNonNull(
        context
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent(context.getUniqueId(), _ -> cluster.connect()));
  }

  /** JUnit closes stored values when their context ends. */
  private MiniCluster cluster(ExtensionContext context) {
    return Objects.requireNonNull(
        context
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent(MiniCluster.class, _ -> start(), MiniCluster.class));
  }

  private MiniCluster start() {
    try {
      return MiniCluster.start(
          MiniConfig.inNewFolder("leasefs-test-", false, chunkServers, masterFlags, List.of())
              .withJvmFlags("-XX:TieredStopAtLevel=1"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
