package io.leasefs.cli.versions;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.ObjectVersions.Name;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs versioning rm}. */
@Command(
    name = "rm",
    description = "Permanently delete versions.",
    footer =
        """

        It lists the versions and asks first. Locked versions stay, and it then exits with 5.
        If you delete a file's latest version or marker, the version before it becomes current.

        Examples:
          leasefs mkdir -p /versioned && leasefs versioning enable --yes /versioned
          leasefs versioning rm --yes --old -r /versioned    # frees the space of old versions
          leasefs versioning rm --yes --all -r /versioned    # deletes the current files too
        """)
final class VersionRmCommand extends BaseCommand {
  /** The most versions that are named in the question, and in errors. */
  private static final int SHOWN = 20;

  @Option(names = "--id", paramLabel = "ID", description = "The version or marker with this id.")
  private @Nullable String id;

  @Option(names = "--old", description = "All versions and markers, except for current files.")
  private boolean old;

  @Option(names = "--all", description = "All versions and markers, including current files.")
  private boolean all;

  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "Include everything below the path.")
  private boolean recursive;

  @Option(names = "--bypass-governance", description = RetentionCommand.BYPASS_HELP)
  private boolean bypassGovernance;

  @Parameters(paramLabel = "PATH", description = "A file or directory, which need not exist now.")
  private String typed = "";

  private final NameStack older = new NameStack();
  private final NameStack latestMarkers = new NameStack();
  private final NameStack current = new NameStack();
  private final List<LeaseFsException> firstFailures = new ArrayList<>();
  private long bytes;
  private long removed;
  private long locked;
  private long failed;

  @Override
  protected int run() {
    if (Stream.of(id != null, old, all).filter(given -> given).count() != 1) {
      throw usageError("give one of --id, --old and --all");
    }
    if (id != null && recursive) {
      throw usageError("--id cannot be used with -r");
    }
    FilePath path = FilePath.parse(typed);
    try (older;
        latestMarkers;
        current) {
      if (id == null) {
        removeMany(path);
      } else {
        removeOne(path, VersionId.parse(id));
      }
    }
    firstFailures.forEach(this::report);
    out()
        .answer(
            Json.object("removed", removed, "locked", locked, "failed", failed),
            "removed "
                + versions(removed)
                + (locked == 0 ? "" : "; " + Quantities.count(locked, "is", "are") + " locked")
                + (failed == 0 ? "" : "; " + Quantities.count(failed, "failure", "failures")));
    if (failed > 0) {
      return ExitCode.FAILED;
    }
    return locked > 0 ? ErrorCode.PERMISSION.exitCode() : ExitCode.DONE;
  }

  private void removeOne(FilePath path, VersionId wanted) {
    ObjectVersion version =
        client()
            .versions()
            .find(path.text(), Optional.of(wanted))
            .orElseThrow(() ->
                LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "has no version " + id)
                    .hinting("'leasefs versioning ls PATH' lists the ids"));
    choose(version);
    confirmChosen();
    removed = client().versions().delete(path.text(), exactId(version), bypassGovernance) ? 1 : 0;
  }

  private void removeMany(FilePath path) {
    if (recursive) {
      VersionWalk walk = new VersionWalk(client(), path, this::chooseIfWanted);
      walk.file(path);
      walk.tree(path, this::addFailure);
    } else {
      requireFile(path);
      new VersionWalk(client(), path, this::chooseIfWanted).file(path);
    }
    if (chosen() > 0) {
      confirmChosen();
    }
    // The oldest go first. The master keeps a marker above a version that stays, so that no deleted
    // file comes back. If that version has been reported, its marker is no further failure.
    delete(older, /* onlyIfOld= */ true, this::addFailure);
    boolean someStay = locked + failed > 0;
    delete(
        latestMarkers,
        /* onlyIfOld= */ true,
        failure -> {
          if (!someStay || failure.reason() != ErrorReason.CONDITION_FAILED) {
            addFailure(failure);
          }
        });
    delete(current, /* onlyIfOld= */ false, this::addFailure);
  }

  private void requireFile(FilePath path) {
    if (client().find(path.text()).filter(found -> found.isDirectory()).isPresent()) {
      throw LeaseFsException.at(path.text(), ErrorCode.IS_A_DIRECTORY, "is a directory")
          .hinting("add -r to include everything below it");
    }
    if (client().versions().find(path.text(), Optional.empty()).isEmpty()) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "has no versions")
          .hinting("if it was a directory, add -r");
    }
  }

  private void chooseIfWanted(ObjectVersion version) {
    // An implied marker goes with the last version below it.
    if ((all || version.marker() || !version.latest()) && !version.id().isImplied()) {
      choose(version);
    }
  }

  private void choose(ObjectVersion version) {
    String path = version.status().path().text();
    long length = version.marker() ? 0 : version.status().lengthBytes();
    if (chosen() < SHOWN) {
      String kind = version.latest() ? "current version" : "old version";
      note(
          version.marker()
              ? "%s: delete marker %s".formatted(path, version.id().text())
              : "%s: %s %s, %s"
                  .formatted(path, kind, version.id().text(), Quantities.human(length)));
    }
    NameStack names = !version.latest() ? older : version.marker() ? latestMarkers : current;
    names.push(new Name(path, exactId(version)));
    bytes += length;
  }

  /** The id {@code null} may pass to another version while the user reads the question. */
  private static VersionId exactId(ObjectVersion version) {
    return version.id().isNull() ? VersionId.of(version.status().id()) : version.id();
  }

  private void confirmChosen() {
    if (chosen() > SHOWN) {
      note("and " + (chosen() - SHOWN) + " more, which 'leasefs versioning ls' lists");
    }
    String files = Quantities.count(current.size(), "current file", "current files");
    confirm(
        "permanently delete %s with %s%s"
            .formatted(
                versions(chosen()),
                Quantities.human(bytes),
                current.size() == 0 ? "" : ", including " + files));
  }

  private void delete(NameStack names, boolean onlyIfOld, Consumer<LeaseFsException> failures) {
    while (names.size() > 0) {
      List<Name> batch = names.popBatch();
      Map<Name, LeaseFsException> refused =
          client().versions().deleteAll(batch, bypassGovernance, onlyIfOld);
      removed += batch.size() - refused.size();
      refused.values().forEach(failures);
    }
  }

  private void addFailure(LeaseFsException failure) {
    if (failure.reason() == ErrorReason.OBJECT_LOCKED) {
      locked++;
    } else {
      failed++;
    }
    if (firstFailures.size() < SHOWN) {
      firstFailures.add(failure);
    }
  }

  private long chosen() {
    return older.size() + latestMarkers.size() + current.size();
  }

  private static String versions(long count) {
    return Quantities.count(count, "version", "versions");
  }
}
