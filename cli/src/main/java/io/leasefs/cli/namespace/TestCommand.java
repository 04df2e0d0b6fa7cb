package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileStatus;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Test a path: exit 0 if true, 10 if false.",
    footer =
        """

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs test -e /hello.txt && echo exists
          leasefs test -s /hello.txt
        """)
final class TestCommand extends BaseCommand implements ReadOnlyCommand {
  /** The condition to test. */
  static final class Question {
    @Option(names = "-e", description = "It exists.")
    boolean exists;

    @Option(names = "-f", description = "It is a file.")
    boolean file;

    @Option(names = "-d", description = "It is a directory.")
    boolean directory;

    @Option(names = "-L", description = "It is a symbolic link. No test follows links.")
    boolean link;

    @Option(names = "-s", description = "It is a file that is not empty.")
    boolean notEmpty;

    @Option(names = "-z", description = "It is a file that is empty.")
    boolean empty;
  }

  @ArgGroup(multiplicity = "1")
  private Question question = new Question();

  @Parameters(paramLabel = "PATH", description = "File or directory.")
  private String path = "";

  @Override
  protected int run() {
    boolean yes = check();
    out().jsonAnswer("path", path, "answer", yes);
    return yes ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }

  private boolean check() {
    return Tolerated.get(() -> client().stat(path), ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY)
        .filter(this::matches)
        .isPresent();
  }

  private boolean matches(FileStatus status) {
    if (question.exists) {
      return true;
    }
    if (question.directory) {
      return status.folder();
    }
    if (question.link) {
      return status.isSymlink();
    }
    if (status.folder() || status.isSymlink()) {
      return false;
    }
    return question.file || (question.notEmpty == hasBytes(status));
  }

  private boolean hasBytes(FileStatus file) {
    return file.lengthBytes() > 0 || client().withFlushedLength(file).lengthBytes() > 0;
  }
}
