package io.leasefs.server.admin;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ServerId;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Adds pages to a master's admin port. Implementations are found with {@link
 * java.util.ServiceLoader}, so they may use modules that the master does not depend on.
 */
public interface MasterPlugin {
  /**
   * The master that hosts the plugin.
   *
   * @param wallMillis the clock that its events are stamped with
   * @param replicaBytes the size of all replicas of all sealed chunks, by this master's log
   * @param usage that of the root, by this master's log; unlike a lookup, it recalls no delegation
   */
  record Host(
      ServerId self,
      MastersApi masters,
      AdminApi admin,
      MasterApi files,
      BooleanSupplier leading,
      LongSupplier wallMillis,
      LongSupplier replicaBytes,
      Supplier<MasterApi.Usage> usage,
      LeaseTerms terms,
      boolean allowFaults,
      ConsoleAccess access) {}

  /** Adds the pages. The result is closed when the master stops. */
  AutoCloseable install(AdminServer server, Host host);
}
