package io.leasefs.tools.demo;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.HashMap;
import java.util.Map;

/**
 * The process that {@code demo delegation} freezes. An input line is the path of a directory to
 * create, or "sync " and that of a parent. It prints DELEGATED, DIRECT, OK or an error code.
 */
public final class DelegationHolderMain {
  private final LeaseFs client;
  private final DelegationClient delegations;

  /** Looking one up again would flush its delegation. */
  private final Map<String, FileStatus> parents = new HashMap<>();

  private DelegationHolderMain(LeaseFs client) {
    this.client = client;
    this.delegations = InternalAccess.delegate(client, "alice", true);
  }

  public static void main(String[] arguments) {
    var holder = new DelegationHolderMain(HolderProcess.connect(arguments[0], arguments[1]));
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      try {
        System.out.println(
            line.startsWith("sync ")
                ? holder.sync(line.substring("sync ".length()))
                : holder.create(FilePath.parse(line)));
      } catch (LeaseFsException refused) {
        System.out.println(rootCode(refused));
      }
    }
  }

  /** A lost change is reported with its cause. */
  private static ErrorCode rootCode(LeaseFsException failure) {
    return failure.getCause() instanceof LeaseFsException cause ? rootCode(cause) : failure.code();
  }

  private String create(FilePath path) {
    FileStatus parent = parent(path.parent().text());
    NewEntry entry = NewEntry.of(new PathChange.Mkdir(false, 0755));
    Waits.change(InternalAccess.namespace(client).create(parent, path.name(), entry));
    return delegations.directories().stream().anyMatch(path::isWithin) ? "DELEGATED" : "DIRECT";
  }

  private String sync(String directory) {
    Waits.change(delegations.syncDirectory(parent(directory).id(), parent(directory).path()));
    return "OK";
  }

  private FileStatus parent(String path) {
    return parents.computeIfAbsent(path, client::stat);
  }
}
