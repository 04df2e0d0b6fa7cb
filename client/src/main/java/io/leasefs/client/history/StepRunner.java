package io.leasefs.client.history;

import io.leasefs.client.history.Plan.Doubt;
import io.leasefs.client.history.Step.Kind;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Makes the changes of one plan in batches, and continues after those that fail. */
public final class StepRunner {
  /** The master seals a file that is being written before it answers, so few are needed. */
  private static final int ATTEMPTS = 4;

  /** Failures that may pass, after which the user can repeat the restore. */
  private static final Set<ErrorCode> TEMPORARY =
      Set.of(ErrorCode.QUOTA_EXCEEDED, ErrorCode.NO_SPACE, ErrorCode.BUSY);

  private final Plan plan;
  private final Function<List<SmallFiles.Change>, List<SmallFiles.Outcome>> master;
  private final List<Doubt> doubts;
  private final Set<FilePath> missing = new HashSet<>();
  private final Set<Step> batch = new LinkedHashSet<>();
  private long pathChars;
  private long chunks;
  private boolean repeatable;
  private boolean moveFailed;

  public StepRunner(Plan plan, Function<List<SmallFiles.Change>, List<SmallFiles.Outcome>> master) {
    this.plan = plan;
    this.master = master;
    this.doubts = new ArrayList<>(plan.doubts());
  }

  /** Returns what is not exact. Throws if the target itself or a whole batch fails. */
  public List<Doubt> run() {
    Step lastMove = null;
    for (Step step : plan.steps()) {
      boolean unmarks = step.kind == Kind.OPTIONAL && step.change instanceof PathChange.RemoveXattr;
      int chars = step.change.at(step.subject).pathChars();
      int shared =
          (step.change instanceof PathChange.CopyVersion
                      || step.change instanceof PathChange.CreateLink)
                  && step.version != null
                  && !step.version.isDirectory()
              ? step.version.status().chunkCount()
              : 0;
      if (unmarks
          || (step.needsMoves && lastMove != null && batch.contains(lastMove))
          || (step.prerequisite != null && batch.contains(step.prerequisite))
          || batch.size() == SmallFiles.MAX_BATCH
          || pathChars + chars > SmallFiles.MAX_BATCH_PATH_CHARS
          || chunks + shared > Versions.MAX_BATCH_CHUNKS / 2) {
        flush();
      }
      if (step.prerequisite != null && step.prerequisite.result == null) {
        if (step.kind != Kind.SUPPORT) {
          doubts.add(new Doubt(step.path, "is a hard link to a file that was not restored"));
        }
      } else if (step.needsMoves && moveFailed) {
        if (step.kind != Kind.SUPPORT) {
          doubts.add(new Doubt(step.path, "not removed, because it may still have older files"));
        }
      } else if (isBelowMissing(step.path)) {
        notMoved(step);
      } else if (!(unmarks && repeatable)) {
        batch.add(step);
        pathChars += chars;
        chunks += shared;
        lastMove = step.isMove() ? step : lastMove;
      }
      if (step.movesDirectory()) {
        flush();
        if (step.result == null) {
          doubts.add(new Doubt(plan.target(), "the restore has stopped at " + step.subject));
          break;
        }
      }
    }
    flush();
    return doubts;
  }

  private void flush() {
    List<Step> open = List.copyOf(batch);
    for (int attempt = 1; !open.isEmpty(); attempt++) {
      List<SmallFiles.Outcome> outcomes =
          master.apply(open.stream().map(StepRunner::changeOf).toList());
      List<Step> again = new ArrayList<>();
      for (int i = 0; i < open.size(); i++) {
        if (outcomes.get(i) instanceof SmallFiles.Succeeded done) {
          succeeded(open.get(i), done.status());
        } else if (outcomes.get(i) instanceof SmallFiles.Failed failure) {
          if (failure.code() == ErrorCode.BUSY && attempt < ATTEMPTS) {
            again.add(open.get(i));
          } else if (failure.code() == ErrorCode.PERMISSION
              && open.get(i).change instanceof PathChange.CreateLink link) {
            open.get(i).change = link.insteadOf().orElseThrow();
            doubts.add(new Doubt(open.get(i).path, "is a separate file, not a hard link"));
            again.add(open.get(i));
          } else {
            failed(open.get(i), failure);
          }
        }
      }
      open = again;
    }
    batch.clear();
    pathChars = 0;
    chunks = 0;
  }

  private static SmallFiles.Change changeOf(Step step) {
    FileStatus earlier = step.modeFrom == null ? null : step.modeFrom.result;
    return (earlier == null ? step.change : StepPlanner.mode(earlier.mode())).at(step.subject);
  }

  private void succeeded(Step step, FileStatus status) {
    step.result = status;
    if (step.makesNewDirectory()) {
      Step.difference(step.path, status, step.departure).ifPresent(doubts::add);
    }
    FileStatus wanted = step.version == null ? status : step.version.status();
    if (step.change instanceof PathChange.CopyVersion
        && step.version != null
        && step.version.store().isLive()
        && !status.isDirectory()
        && wanted.openWriters() == 0
        && status.modifiedMillis() != wanted.modifiedMillis()) {
      doubts.add(new Doubt(step.path, "was copied from a file that has just been written"));
    }
    boolean sameOwner =
        wanted.owner().equals(status.owner()) && wanted.group().equals(status.group());
    if (wanted.mode() != status.mode() || !sameOwner) {
      boolean madePrivate =
          sameOwner && status.mode() == (wanted.mode() & ~StepPlanner.GROUP_AND_OTHERS);
      String why = madePrivate ? " in a directory that kept other users out" : "";
      doubts.add(
          new Doubt(
              step.path, "is " + Step.access(status) + ", but was " + Step.access(wanted) + why));
    }
  }

  private void failed(Step step, SmallFiles.Failed failure) {
    boolean brings = step.kind == Kind.CREATE || step.kind == Kind.REPLACE;
    if (brings && plan.target().isWithin(step.path)) {
      throw failure.toException();
    }
    if (step.kind != Kind.OPTIONAL && !isBelowMissing(step.path)) {
      String own = step.path + ": ";
      String message = failure.message();
      doubts.add(
          new Doubt(
              step.path,
              (brings ? "not restored: " : "not changed: ")
                  + (message.startsWith(own) ? message.substring(own.length()) : message)));
      repeatable |= TEMPORARY.contains(failure.code());
    }
    if (step.kind == Kind.CREATE) {
      missing.add(step.path);
    }
    notMoved(step);
  }

  private void notMoved(Step step) {
    if (step.isMove()) {
      moveFailed = true;
      doubts.add(new Doubt(step.subject, "could not be moved to " + step.path));
    }
  }

  private boolean isBelowMissing(FilePath path) {
    for (FilePath at = path; !missing.isEmpty() && !at.isRoot(); at = at.parent()) {
      if (missing.contains(at)) {
        return true;
      }
    }
    return false;
  }
}
