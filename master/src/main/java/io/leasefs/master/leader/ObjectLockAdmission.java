package io.leasefs.master.leader;

import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.ObjectLockApplier;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ObjectLockLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks the locks that one operation asks for against the leader's settings, which are not part of
 * the log.
 */
final class ObjectLockAdmission {
  private static final long MAX_TOLERANCE_MILLIS = Duration.ofMinutes(15).toMillis();

  private final ObjectLockLimits limits;
  private final Optional<Identity> caller;

  ObjectLockAdmission(ObjectLockLimits limits, Optional<Identity> caller) {
    this.limits = limits;
    this.caller = caller;
  }

  /** The chunks whose seals a lock must wait for. They are being sealed in any case. */
  static List<ChunkEntry> chunksToSeal(Operation operation, StateView view) {
    List<ChunkEntry> chunks = new ArrayList<>();
    for (SmallFiles.Change change : TimeChanges.changes(operation)) {
      if (change instanceof PathChange.At at && mayLock(at.change())) {
        chunks.addAll(view.chunksOfFormerWriters(at.path()));
      }
    }
    return chunks;
  }

  private static boolean mayLock(PathChange change) {
    return change instanceof PathChange.SetRetention
        || change instanceof PathChange.SetLegalHold
        || (change instanceof PathChange.Publish publish && !publish.options().lock().isNone());
  }

  void check(Operation operation) {
    switch (operation) {
      case Operation.ChangePath o -> check(o.path(), o.change(), o.wallMillis());
      case Operation.CloseFile o -> o.publication().ifPresent(to -> check(to, o.wallMillis()));
      case Operation.WriteFiles o -> o.batch().members().forEach(one -> check(one, o.wallMillis()));
      default -> {}
    }
  }

  private void check(SmallFiles.Change change, long now) {
    switch (change) {
      case PathChange.At at -> check(at.path(), at.change(), now);
      case SmallFiles.Put put -> check(put.file().path(), put.options(), now);
      case SmallFiles.Close close -> close.publication().ifPresent(to -> check(to, now));
      default -> {}
    }
  }

  private void check(FilePath path, PathChange change, long now) {
    switch (change) {
      case PathChange.Whiteout c -> check(path, c.move(), now);
      case PathChange.Publish c -> check(c.target(), c.options(), now);
      case PathChange.SetVersioning c when c.enableLock() || c.defaultRetention().isPresent() -> {
        checkUser(path);
        c.defaultRetention()
            .flatMap(wanted -> wanted)
            .ifPresent(wanted -> checkDuration(path, wanted.mode(), wanted.duration().toMillis()));
      }
      case PathChange.SetRetention c when c.retention().isPresent() -> {
        checkUser(path);
        checkDuration(path, c.retention().get(), c.clientMillis(), now);
      }
      case PathChange.SetLegalHold _ -> checkUser(path);
      default -> {}
    }
  }

  private void check(Publication publication, long now) {
    check(publication.target(), publication.options(), now);
  }

  private void check(FilePath path, PublishOptions options, long now) {
    if (!options.lock().isNone()) {
      checkUser(path);
      options
          .lock()
          .retention()
          .ifPresent(it -> checkDuration(path, it, options.clientMillis(), now));
    }
  }

  private void checkUser(FilePath path) {
    if (!caller.map(limits::allows).orElse(true)) {
      throw refusal(
          path,
          caller.orElseThrow().name()
              + " may not use object lock; an administrator can add users to the masters'"
              + " object-lock.users");
    }
  }

  /** Programs round a date up, and compute it with a clock that may be ahead. */
  private void checkDuration(FilePath path, Retention retention, long clientMillis, long now) {
    long tolerance = Math.min(MAX_TOLERANCE_MILLIS, limits.maxCompliance().toMillis() / 50);
    long millis = ObjectLockApplier.millisOf(retention, clientMillis, now);
    checkDuration(path, retention.mode(), millis - tolerance);
  }

  private void checkDuration(FilePath path, RetentionMode mode, long millis) {
    if (mode == RetentionMode.COMPLIANCE && millis > limits.maxCompliance().toMillis()) {
      throw refusal(
          path,
          "a compliance retention can last at most %s; check the date, or raise the masters' object-lock.max"
              .formatted(DurationText.print(limits.maxCompliance())));
    }
  }

  private static LeaseFsException refusal(FilePath path, String why) {
    return LeaseFsException.at(
        path.text(), ErrorCode.PERMISSION, ErrorReason.LOCK_NOT_ALLOWED, why);
  }
}
