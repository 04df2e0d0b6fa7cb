package io.leasefs.hadoop;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.util.ShutdownHookManager;

/** Opens the clients behind the file systems. */
final class Clients {
  private static final int MAX_SHARED = 256;
  private static final Map<LeaseFsConfig, LeaseFs> SHARED = new ConcurrentHashMap<>();

  private Clients() {}

  /** Returns a new client that has reached its cluster. The caller closes it. */
  static LeaseFs connect(LeaseFsConfig config) {
    LeaseFs client = LeaseFs.connect(config.withProgram(Program.inThisJvm("hadoop")));
    try {
      client.greeting();
      return client;
    } catch (LeaseFsException failure) {
      client.close();
      throw failure;
    }
  }

  /**
   * Returns the one client for these settings, which is closed when the JVM exits. {@code
   * FileContext} may create a file system for every call, and never closes one.
   */
  static LeaseFs shared(LeaseFsConfig config) {
    return SHARED.computeIfAbsent(config, Clients::connectUntilExit);
  }

  private static LeaseFs connectUntilExit(LeaseFsConfig config) {
    if (SHARED.size() >= MAX_SHARED) {
      throw new LeaseFsException(
          ErrorCode.BUSY,
          "FileContext already uses " + MAX_SHARED + " different LeaseFS configurations",
          "use FileSystem, whose instances can be closed");
    }
    LeaseFs client = connect(config);
    ShutdownHookManager hooks = ShutdownHookManager.get();
    if (!hooks.isShutdownInProgress()) {
      hooks.addShutdownHook(client::close, FileSystem.SHUTDOWN_HOOK_PRIORITY);
    }
    return client;
  }
}
