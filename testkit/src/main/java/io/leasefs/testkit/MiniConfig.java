package io.leasefs.testkit;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The configuration of a mini-cluster.
 *
 * @param folder the directory for all its data and logs
 * @param temporary whether the directory is deleted with the cluster; it is kept if the cluster
 *     fails to start, because its logs show why
 * @param chunkServers the number of chunkservers, 1 to 32, named cs1, cs2 and so on, two to a rack
 * @param masterFlags additional flags for each master, such as {@code --lease-ttl 3s}
 * @param chunkServerFlags additional flags for each chunkserver
 * @param ownFlags additional flags for individual servers, by name: master, master2, cs1
 * @param jvmFlags additional flags for each JVM. To give one only to some servers, put it among
 *     their flags with the prefix {@code -J}, as in {@code -J-Xmx1g}.
 * @param masters the number of masters, 1 to 5, named master, master2 and so on
 * @param secure whether it uses mutual TLS, with its own CA in the subdirectory certs
 */
public record MiniConfig(
    Path folder,
    boolean temporary,
    int chunkServers,
    List<String> masterFlags,
    List<String> chunkServerFlags,
    Map<String, List<String>> ownFlags,
    List<String> jvmFlags,
    int masters,
    boolean secure) {
  private static final int MAX_CHUNKSERVERS = 32;
  private static final int MAX_MASTERS = 5;

  /**
   * Validates and copies the values.
   *
   * @throws LeaseFsException if the number of chunkservers or masters is out of range
   */
  public MiniConfig {
    if (chunkServers < 1 || chunkServers > MAX_CHUNKSERVERS) {
      throw invalid(
          "a mini-cluster has 1 to " + MAX_CHUNKSERVERS + " chunkservers, not " + chunkServers);
    }
    if (masters < 1 || masters > MAX_MASTERS) {
      throw invalid("a mini-cluster has 1 to " + MAX_MASTERS + " masters, not " + masters);
    }
    masterFlags = List.copyOf(masterFlags);
    chunkServerFlags = List.copyOf(chunkServerFlags);
    ownFlags = Map.copyOf(ownFlags);
    jvmFlags = List.copyOf(jvmFlags);
  }

  /** Returns a configuration that uses this directory and keeps it. */
  public static MiniConfig in(
      Path folder, int chunkServers, List<String> masterFlags, List<String> chunkServerFlags) {
    return new MiniConfig(
        folder.toAbsolutePath(),
        false,
        chunkServers,
        masterFlags,
        chunkServerFlags,
        Map.of(),
        List.of(),
        1,
        /* secure= */ false);
  }

  /** The same as {@link #inNewDirectory}. */
  public static MiniConfig inNewFolder(
      String prefix,
      boolean keep,
      int chunkServers,
      List<String> masterFlags,
      List<String> chunkServerFlags)
      throws IOException {
    return inNewDirectory(prefix, keep, chunkServers, masterFlags, chunkServerFlags);
  }

  /** Returns a configuration in a new temporary directory, which is deleted unless {@code keep}. */
  public static MiniConfig inNewDirectory(
      String prefix,
      boolean keep,
      int chunkServers,
      List<String> masterFlags,
      List<String> chunkServerFlags)
      throws IOException {
    return in(Files.createTempDirectory(prefix), chunkServers, masterFlags, chunkServerFlags)
        .with(copy -> copy.temporary = !keep);
  }

  /**
   * Returns the master flags for a lease TTL, after validating it so that no server has to.
   *
   * @throws LeaseFsException with the violated inequality, if a master would reject the TTL
   */
  public static List<String> leaseTtl(long ttlNanos) {
    try {
      LeaseTerms _ = LeaseTerms.ofTtl(ttlNanos);
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
    return List.of("--lease-ttl", ttlNanos / 1_000_000 + "ms");
  }

  /** Returns a copy with these JVM flags. */
  public MiniConfig withJvmFlags(String... flags) {
    return with(copy -> copy.jvmFlags = List.of(flags));
  }

  /** Returns a copy with these flags for individual servers. */
  public MiniConfig withOwnFlags(Map<String, List<String>> flags) {
    return with(copy -> copy.ownFlags = flags);
  }

  /** Returns a copy with this many masters. An existing cluster with fewer is grown. */
  public MiniConfig withMasters(int count) {
    return with(copy -> copy.masters = count);
  }

  /** Returns a copy with or without mutual TLS. */
  public MiniConfig withSecure(boolean tls) {
    return with(copy -> copy.secure = tls);
  }

  public List<String> masterNames() {
    return IntStream.rangeClosed(1, masters)
        .mapToObj(i -> i == 1 ? "master" : "master" + i)
        .toList();
  }

  private MiniConfig with(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return new MiniConfig(
        folder,
        copy.temporary,
        chunkServers,
        masterFlags,
        chunkServerFlags,
        copy.ownFlags,
        copy.jvmFlags,
        copy.masters,
        copy.secure);
  }

  /** The settings that a copy can change. */
  private final class Copy {
    boolean temporary = temporary();
    Map<String, List<String>> ownFlags = ownFlags();
    List<String> jvmFlags = jvmFlags();
    int masters = masters();
    boolean secure = secure();
  }
}
