package io.leasefs.cli.transfer;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Stack;
import java.util.function.Supplier;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** Whether a copy within the cluster shares the chunks of its source. */
enum Reflink {
  ALWAYS,
  AUTO,
  NEVER;

  /**
   * The source cannot be cloned there, it has too many clones, too many clones are in progress, or
   * a chunk cannot be sealed.
   */
  private static final Set<ErrorCode> COPY_MAY_SUCCEED =
      Set.of(
          ErrorCode.INVALID_ARGUMENT,
          ErrorCode.QUOTA_EXCEEDED,
          ErrorCode.BUSY,
          ErrorCode.TOO_FEW_SERVERS);

  /** Returns the clone, or empty if the data is to be copied instead. */
  Optional<FileStatus> tryClone(Supplier<FileStatus> clone) {
    try {
      return this == NEVER ? Optional.empty() : Optional.of(clone.get());
    } catch (LeaseFsException e) {
      if (this == AUTO && COPY_MAY_SUCCEED.contains(e.code())) {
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
