package io.leasefs.master.service;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.state.StateView;

/** Turns the results of applied changes into replies. */
final class Replies {
  private Replies() {}

  /**
   * Returns the status that was stored with the change. A result from an older checkpoint has none,
   * so its file is looked up; if that is gone, the error does not deny that the change was applied.
   */
  static FileStatus status(StateView view, Touched result) {
    return result
        .status()
        .or(() -> view.stat(result.file()))
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.OUTCOME_UNKNOWN,
                "the change was applied, but its file has been removed since"));
  }
}
