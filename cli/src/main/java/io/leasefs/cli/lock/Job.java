package io.leasefs.cli.lock;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A running command together with the processes that it has started. */
abstract class Job {
  /** Completes when the command itself ends; with 128 plus the signal's number if it was killed. */
  final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

  /** Completes when the command and all its known descendants have ended. */
  final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** The processes that exist now. */
  abstract List<ProcessHandle> processes();
}
