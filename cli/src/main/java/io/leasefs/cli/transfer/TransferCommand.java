package io.leasefs.cli.transfer;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Printable;
import io.leasefs.cli.output.Progress;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.UnaryOperator;

/** A command that copies files and trees, and cleans up and reports when it is interrupted. */
abstract class TransferCommand extends BaseCommand {
  private UnaryOperator<LeaseFsException> outcome = UnaryOperator.identity();

  @Override
  protected final boolean handlesSignals() {
    return true;
  }

  @Override
  protected final LeaseFsException withOutcome(LeaseFsException failure) {
    LeaseFsException described = outcome.apply(failure);
    outcome = UnaryOperator.identity();
    return described.code() == ErrorCode.ALREADY_EXISTS && described.hint() == null
        ? described.hinting("replace it with -f")
        : described;
  }

  TreeCopy.Rules rules() {
    return TreeCopy.Rules.COPY_ALL;
  }

  /** How to finish a tree copy that stopped early. */
  abstract String resumeHint(String source, String target);

  /** Called for each change to the target tree. */
  void onAction(String action, String path) {
    if (verbose()) {
      note(action + " " + path);
    }
  }

  /** Copies one file and returns its length. */
  final <S, T> long copyFile(FileTree<S> from, TreeEntry<S> source, FileTree<T> to, T target)
      throws IOException {
    try (Progress progress = progress(commandName() + " " + target, source.lengthBytes());
        InputStream in = from.open(source)) {
      long length = LeaseFs.join(to.write(target, source, in, progress::add));
      progress.finish("");
      return length;
    }
  }

  final <S, T> CopyReport copyTree(FileTree<S> from, TreeEntry<S> source, FileTree<T> to, T target)
      throws IOException, InterruptedException {
    try (Progress progress = progress(commandName() + " " + target, -1)) {
      CopyReport report = new CopyReport(progress, this::onAction, this::report);
      String hint =
          resumeHint(
              Printable.shellWord(String.valueOf(source.path())),
              Printable.shellWord(String.valueOf(target)));
      outcome = failure -> report.stoppedBy(failure, hint);
      new TreeCopy<>(from, to, rules(), report).run(source, target);
      outcome = UnaryOperator.identity();
      if (!rules().dryRun()) {
        progress.finish(Quantities.count(report.files(), "file", "files"));
      }
      return report;
    }
  }

  static LeaseFsException needsRecursion(Object directory) {
    return new LeaseFsException(
        ErrorCode.IS_A_DIRECTORY, directory + ": is a directory", "copy it with -r");
  }
}
