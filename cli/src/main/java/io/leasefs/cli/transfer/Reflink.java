package io.leasefs.cli.transfer;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** Whether a copy within the cluster shares the chunks of its source. */
enum Reflink {
  ALWAYS,
  AUTO,
  NEVER;

  /** Returns the clone, or empty if the data is to be copied instead. */
  Optional<FileStatus> tryClone(LeaseFs client, FilePath source, FilePath target, CloneMode mode) {
    try {
      return this == NEVER
          ? Optional.empty()
          : Optional.of(client.clone(source.text(), target.text(), mode));
    } catch (LeaseFsException e) {
      // The master is too old, or the source has too many clones.
      if (this == AUTO
          && (e.code() == ErrorCode.INVALID_ARGUMENT || e.code() == ErrorCode.QUOTA_EXCEEDED)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Keeps a bare {@code --reflink} from taking the next argument as its value. */
  static final class Bare implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec none, Map<String, Object> info) {
      for (int i = arguments.size() - 1; i >= 0 && !arguments.get(i).equals("--"); i--) {
        if (arguments.get(i).equals("--reflink")) {
          arguments.set(i, "--reflink=always");
        }
      }
      return false;
    }
  }
}
