package io.leasefs.tools.torture;

import java.io.IOException;
import java.util.List;

/** A group of related operations, which one thread runs in shuffled rounds. */
interface Workload {

  /** The owner of its directory, which has the name of the workload. */
  default String user(String name) {
    return name;
  }

  /**
   * The other interfaces through which its directory is verified. With any, the trash is not
   * compared, because they move files there while another workload empties it.
   */
  default List<FileView> views() {
    return List.of();
  }

  /** The steps of a round. They share a directory and may run in any order. */
  List<Step> steps();

  /** Whether a step is left out now. The first round runs all steps in any case. */
  default boolean skips(Step step) {
    return false;
  }

  /**
   * One operation. It counts when its action has returned and the directory has been verified.
   *
   * @param operation the name in the report
   */
  record Step(String operation, Action action) {}

  /** The body of a step. If it throws a temporary error, it is repeated later in the round. */
  interface Action {
    void run(CheckedDirectory directory) throws IOException, InterruptedException;
  }
}
