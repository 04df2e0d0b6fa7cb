package io.leasefs.cli.doctor;

import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.proto.v1.LinkTargetProto;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Does some work for each server, in parallel and within a time limit. */
final class Pass {
  private Pass() {}

  /** Returns an error for each server whose work failed, or was interrupted at the limit. */
  static List<Finding> run(
      Check check,
      List<LinkTargetProto> servers,
      int parallel,
      Duration limit,
      Consumer<LinkTargetProto> work)
      throws InterruptedException {
    List<Future<Object>> results;
    try (ExecutorService threads =
        Executors.newFixedThreadPool(parallel, Thread.ofVirtual().factory())) {
      results =
          threads.invokeAll(
              servers.stream()
                  .map(server -> Executors.callable(() -> work.accept(server)))
                  .toList(),
              limit.toNanos(),
              TimeUnit.NANOSECONDS);
    }
    List<Finding> findings = new ArrayList<>();
    for (int i = 0; i < servers.size(); i++) {
      Future<Object> result = results.get(i);
      String name = servers.get(i).getName();
      if (result.isCancelled()) {
        findings.add(
            check.error(
                name,
                "the check did not finish within " + DurationText.approximate(limit.toNanos()),
                "pass a longer --timeout"));
      } else if (result.state() == Future.State.FAILED) {
        if (!(result.exceptionNow() instanceof LeaseFsException failure)) {
          throw new IllegalStateException(result.exceptionNow());
        }
        findings.add(
            check.error(
                name,
                String.valueOf(failure.getMessage()),
                Objects.requireNonNullElse(
                    failure.hint(), "see its log, and run the command again")));
      }
    }
    return findings;
  }
}
