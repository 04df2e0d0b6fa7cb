package io.leasefs.client;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.Frame;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Client settings. Start with {@link #of(String)} and use the {@code with} methods.
 *
 * @param masters the master addresses; at least one
 * @param clusterId if present, any other cluster is rejected with WRONG_CLUSTER
 * @param timeout how long a call may go without progress
 * @param writeWindowBytes the unacknowledged bytes allowed per file; at least 1 MiB
 * @param readAheadParts how many 1 MiB parts a sequential read prefetches; 0 to 64
 * @param readMode the consistency of reads
 * @param shortLived whether the session ends when the last open file is closed
 * @param writesOn whether appends continue in a new chunk when the primary fails, instead of
 *     waiting for its lease to expire
 * @param cache the settings of the metadata cache; empty for none
 * @param credentials the certificate for a secure cluster; empty for plaintext
 * @param rack the client's rack; empty for that of {@code LEASEFS_RACK}
 * @param program how the list of clients names this one; empty for the JVM's main class
 */
public record LeaseFsConfig(
    List<ServerAddress> masters,
    Optional<String> clusterId,
    Duration timeout,
    long writeWindowBytes,
    int readAheadParts,
    ReadMode readMode,
    boolean shortLived,
    boolean writesOn,
    Optional<CacheOptions> cache,
    Optional<Credentials> credentials,
    Optional<String> rack,
    Optional<Program> program) {
  public LeaseFsConfig {
    masters = List.copyOf(masters);
    check(!masters.isEmpty(), "no master address");
    check(!timeout.isNegative() && !timeout.isZero(), "the timeout must be above zero: " + timeout);
    check(
        writeWindowBytes >= Frame.MAX_PAYLOAD,
        "the write window must be at least 1 MiB: " + writeWindowBytes);
    check(
        readAheadParts >= 0 && readAheadParts <= 64,
        "read-ahead must be 0 to 64 parts: " + readAheadParts);
  }

  /** The timeout, capped at ten years so that deadline arithmetic cannot overflow. */
  long timeoutNanos() {
    Duration max = Duration.ofDays(3650);
    return (timeout.compareTo(max) > 0 ? max : timeout).toNanos();
  }

  private static void check(boolean holds, String message) {
    if (!holds) {
      throw invalid(message);
    }
  }

  /** Returns the defaults: a 30 s timeout, an 8 MiB write window and 16 MiB of read-ahead. */
  public static LeaseFsConfig of(List<ServerAddress> masters) {
    return new LeaseFsConfig(
        masters,
        Optional.empty(),
        Duration.ofSeconds(30),
        8L * Frame.MAX_PAYLOAD,
        16,
        ReadMode.DEFAULT,
        false,
        true,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** The defaults for masters written as {@code HOST:PORT[,HOST:PORT...]}. */
  public static LeaseFsConfig of(String masters) {
    List<ServerAddress> addresses = new ArrayList<>();
    for (String master : masters.split(",", -1)) {
      addresses.add(ServerAddress.parse(master.strip()));
    }
    return of(addresses);
  }

  /** Returns a copy that accepts only this cluster. */
  public LeaseFsConfig withClusterId(String id) {
    return with(copy -> copy.clusterId = Optional.of(id));
  }

  /** Returns a copy whose client uses mutual TLS and acts as the identity in the certificate. */
  public LeaseFsConfig withCredentials(Credentials files) {
    return with(copy -> copy.credentials = Optional.of(files));
  }

  /**
   * Returns a copy whose client prefers this rack, unless a chunkserver on its host has another.
   */
  public LeaseFsConfig withRack(String name) {
    String checked = Locality.checkRack(name.strip());
    return with(copy -> copy.rack = Optional.of(checked));
  }

  /** Returns a copy whose client has this name in {@code leasefs client ls}. */
  public LeaseFsConfig withProgram(Program named) {
    return with(copy -> copy.program = Optional.of(named));
  }

  /** Returns a copy with this timeout. */
  public LeaseFsConfig withTimeout(Duration bound) {
    return with(copy -> copy.timeout = bound);
  }

  /** Returns a copy with this write window. */
  public LeaseFsConfig withWriteWindowBytes(long bytes) {
    return with(copy -> copy.writeWindowBytes = bytes);
  }

  /** Returns a copy that prefetches this many 1 MiB parts. */
  public LeaseFsConfig withReadAheadParts(int parts) {
    return with(copy -> copy.readAheadParts = parts);
  }

  /** Returns a copy with this read consistency. */
  public LeaseFsConfig withReadMode(ReadMode mode) {
    return with(copy -> copy.readMode = mode);
  }

  /** Returns a copy with this value of {@link #writesOn()}. */
  public LeaseFsConfig withWritesOn(boolean goOn) {
    return with(copy -> copy.writesOn = goOn);
  }

  /** Returns a copy with this value of {@link #shortLived()}. */
  public LeaseFsConfig withShortLived(boolean isShort) {
    return with(copy -> copy.shortLived = isShort);
  }

  /**
   * Returns a copy whose client answers repeated {@code stat}, {@code find}, {@code exists} and
   * {@code open} calls from a cache. Leases keep the answers current: a change to a cached path
   * waits until this client has dropped it, or about 3 s if it does not respond. Strict reads
   * bypass the cache.
   */
  public LeaseFsConfig withCache(CacheOptions options) {
    return with(copy -> copy.cache = Optional.of(options));
  }

  private LeaseFsConfig with(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return new LeaseFsConfig(
        masters,
        copy.clusterId,
        copy.timeout,
        copy.writeWindowBytes,
        copy.readAheadParts,
        copy.readMode,
        copy.shortLived,
        copy.writesOn,
        copy.cache,
        copy.credentials,
        copy.rack,
        copy.program);
  }

  /** The settings, in a form that can be changed. */
  private final class Copy {
    Optional<String> clusterId = clusterId();
    Duration timeout = timeout();
    long writeWindowBytes = writeWindowBytes();
    int readAheadParts = readAheadParts();
    ReadMode readMode = readMode();
    boolean shortLived = shortLived();
    boolean writesOn = writesOn();
    Optional<CacheOptions> cache = cache();
    Optional<Credentials> credentials = credentials();
    Optional<String> rack = rack();
    Optional<Program> program = program();
  }
}
