package io.leasefs.cli.command;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of cp and mv that tell the sources from the destination. */
public final class TargetOptions {
  @Option(
      names = {"-t", "--target-directory"},
      paramLabel = "DST",
      description = "Put all arguments into this directory.")
  private @Nullable String directory;

  @Option(
      names = {"-T", "--no-target-directory"},
      description = "DST is the new name, even if it is a directory.")
  private boolean exact;

  public List<String> sources(List<String> arguments) {
    if (directory != null && exact) {
      throw invalid("-t, -T: only one of these can be given");
    }
    if (directory == null && arguments.size() < 2) {
      throw invalid("a source and a destination are required");
    }
    return directory != null ? arguments : arguments.subList(0, arguments.size() - 1);
  }

  /** The destination as it was typed. */
  public String typed(List<String> arguments) {
    return directory != null ? directory : arguments.getLast();
  }

  public Destination destination(BaseCommand command, List<String> arguments, int sources) {
    String typed = typed(arguments);
    if (exact && sources > 1) {
      throw invalid("-T takes one source, not " + sources);
    }
    boolean isDirectory =
        !exact && command.client().find(typed).filter(FileStatus::folder).isPresent();
    if (directory != null && !isDirectory) {
      throw new LeaseFsException(
          ErrorCode.NOT_A_DIRECTORY, typed + ": not a directory", "create the directory first");
    }
    return new Destination(typed, isDirectory, sources);
  }

  private static LeaseFsException invalid(String message) {
    return LeaseFsException.invalid(message, "see --help");
  }
}
