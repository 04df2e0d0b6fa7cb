package io.leasefs.tools.torture;

import io.leasefs.common.api.MasterApi.Attributes;
import java.util.List;
import java.util.Optional;

/** Raises and lowers replication goals, including to more than the number of servers. */
final class ReplicationWorkload implements Workload {
  private static final int FILE_BYTES = 512 << 10;

  private final int servers;

  ReplicationWorkload(int servers) {
    this.servers = servers;
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("lower-replication", directory -> setGoal(directory, 2)),
        new Step(
            "raise-replication",
            directory -> setGoal(directory, directory.random().nextInt(4, servers + 2))));
  }

  private static void setGoal(CheckedDirectory directory, int goal) {
    String path = directory.path(directory.newFile(FILE_BYTES));
    var _ =
        directory
            .client()
            .setAttributes(
                path, new Attributes(Optional.of(goal), Optional.empty(), Optional.empty()));
    int actual = directory.client().stat(path).replication();
    Violation.unless(actual == goal, path + " has replication " + actual + ", expected " + goal);
  }
}
