package io.leasefs.cli.transfer;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Suppliers;
import com.google.common.base.Throwables;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Progress;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.transfer.AttributePolicy.Kept;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorSubjects;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.text.Printable;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Mixin;

/** A command that copies files and trees, and cleans up and reports when it is interrupted. */
abstract class TransferCommand extends BaseCommand {
  @Mixin CopyOptions copying = new CopyOptions();

  private final Supplier<Omissions> omissions =
      Suppliers.memoize(() -> new Omissions(this::warn, verbose()));
  private UnaryOperator<LeaseFsException> outcome = UnaryOperator.identity();

  /** Does the work and returns the exit code. */
  abstract int transfer() throws Exception;

  abstract Kept kept();

  @Override
  protected final int run() throws Exception {
    int exit = transfer();
    return exit == ExitCode.DONE && omissions.get().hasFailures() ? ExitCode.FAILED : exit;
  }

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

  final void attributesNotSet(Object path, String reason) {
    String what = "its attributes or time were not all set: " + reason;
    if (kept() == Kept.EVERYTHING) {
      omissions.get().fail(Omissions.Kind.NOT_SET, path, what);
    } else {
      omissions.get().warn(Omissions.Kind.NOT_SET, path, what);
    }
  }

  final <S, T> AttributePolicy<S, T> policy(FileTree<S> from, FileTree<T> to) {
    return new AttributePolicy<>(from, to, kept(), omissions.get());
  }

  final LocalTree localTree(LinkPolicy links, boolean replace, LocalTree.Verifier verifier) {
    return new LocalTree(links, replace, verifier, kept(), this::attributesNotSet);
  }

  /** Copies one file and returns its length. */
  final <S, T> long copyFile(FileTree<S> from, TreeEntry<S> source, FileTree<T> to, T target)
      throws IOException {
    AttributePolicy<S, T> policy = policy(from, to);
    policy.checkKind(source);
    TreeEntry<S> copied = policy.forNew(source, target, to.replaced(target).orElse(null));
    try (Progress progress = progress(commandName() + " " + target, source.lengthBytes())) {
      FileCopy<S, T> copy = new FileCopy<>(from, to, copying.throttle(), progress::add);
      long length = LeaseFs.join(copy.start(copied, target));
      progress.finish("");
      return length;
    } catch (LeaseFsException e) {
      throw withRoomLeft(e, source.lengthBytes(), target.toString());
    }
  }

  /**
   * Says how much of a file did not fit in a quota. The master's figures include the part that was
   * uploaded, which has been discarded by now.
   */
  private LeaseFsException withRoomLeft(LeaseFsException failure, long lengthBytes, String target) {
    Optional<String> directory =
        Throwables.getRootCause(failure) instanceof LeaseFsException cause
                && cause.code() == ErrorCode.QUOTA_EXCEEDED
            ? ErrorSubjects.path(cause)
            : Optional.empty();
    Optional<QuotaUsage> usage =
        directory.flatMap(path -> Tolerated.get(() -> client().quota(path), ErrorCode.values()));
    if (usage.isEmpty() || usage.get().quota().maxBytes() == Quota.UNLIMITED) {
      return failure;
    }
    long roomBytes = Math.max(0, usage.get().quota().maxBytes() - usage.get().usedBytes());
    // The bytes of a file that is being replaced may or may not count as room.
    boolean isNew =
        Tolerated.get(() -> client().exists(target), ErrorCode.values()).equals(Optional.of(false));
    return roomBytes >= lengthBytes || !isNew
        ? failure
        : failure.hinting(
            "the file has %s, but the quota has room for %s; free %s, or see 'leasefs quota --help'"
                .formatted(
                    Quantities.human(lengthBytes),
                    Quantities.human(roomBytes),
                    Quantities.human(lengthBytes - roomBytes)));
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
      new TreeCopy<>(policy(from, to), rules(), copying, report).run(source, target);
      outcome = UnaryOperator.identity();
      if (!rules().dryRun()) {
        progress.finish(Quantities.count(report.files(), "file", "files"));
      }
      return report;
    }
  }

  /** GNU cp would follow the link, so copying the link itself must be asked for. */
  static LeaseFsException isLink(TreeEntry<?> link) {
    return invalid(
        link.path() + ": is a symbolic link to " + link.linkTarget(),
        "name its target, or copy the link itself with -r");
  }

  static LeaseFsException needsRecursion(Object directory) {
    return new LeaseFsException(
        ErrorCode.IS_A_DIRECTORY, directory + ": is a directory", "copy it with -r");
  }
}
