package io.leasefs.s3.store;

import com.google.common.collect.Streams;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Changes that the master makes only if a file or directory is still as it was seen. */
final class GuardedChanges {
  static final int MAX_ATTEMPTS = 32;

  private GuardedChanges() {}

  /** Repeats a guarded change until no other request has come in between. */
  static <T> T repeat(Supplier<Optional<T>> change, String conflict) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      Optional<T> result = change.get();
      if (result.isPresent()) {
        return result.get();
      }
    }
    throw S3Error.CONDITIONAL_REQUEST_CONFLICT.exception(conflict);
  }

  /** Requires the same file with the same content and attributes. It needs read permission. */
  static PathChange.At unchanged(FileStatus seen, FilePath path) {
    Optional<Long> content =
        seen.isDirectory() ? Optional.empty() : Optional.of(seen.details().contentVersion());
    return new PathChange.Require(seen.id(), content, Optional.of(seen.details().xattrs()))
        .at(path);
  }

  /**
   * Makes each group of changes atomically, in order and in few requests. An outcome is like the
   * result of {@link LeaseFs#apply}. If a request fails as a whole, so do all later groups.
   */
  static List<Outcome<Optional<FileStatus>>> applyEach(
      LeaseFs fs, List<List<PathChange.At>> groups) {
    if (groups.size() == 1) {
      return Outcome.each(groups, fs::apply);
    }
    MasterCalls masters = InternalAccess.masters(fs);
    List<Outcome<Optional<FileStatus>>> all = new ArrayList<>();
    try {
      for (List<SmallFiles.Change> batch :
          MasterCalls.batches(
              groups.stream()
                  .<SmallFiles.Change>map(it -> new ChangeGroup(List.copyOf(it)))
                  .toList())) {
        FilePath first = groups.get(all.size()).getLast().path();
        List<SmallFiles.Outcome> answers =
            masters.counted(first, () -> masters.send("delete objects", batch));
        int end = 0;
        for (SmallFiles.Change group : batch) {
          end += group.members().size();
          all.add(
              switch (answers.get(end - 1)) {
                case SmallFiles.Succeeded done -> new Outcome<>(Optional.of(done.status()), null);
                case SmallFiles.Failed failed -> new Outcome<>(null, failed.toException());
              });
        }
      }
    } catch (LeaseFsException failure) {
      all.addAll(Collections.nCopies(groups.size() - all.size(), new Outcome<>(null, failure)));
      return all;
    }
    // The client repeats a lone group for as long as the master asks it to wait.
    List<Integer> busy =
        IntStream.range(0, all.size())
            .filter(i ->
                all.get(i).failure() instanceof LeaseFsException it && it.code() == ErrorCode.BUSY)
            .boxed()
            .toList();
    Streams.forEachPair(
        busy.stream(), Outcome.each(busy, i -> fs.apply(groups.get(i))).stream(), all::set);
    return all;
  }

  /** Whether a change failed only because its path is no longer as it was seen. */
  static boolean isStale(LeaseFsException failure) {
    return failure.reason() == ErrorReason.CONDITION_FAILED
        || failure.code() == ErrorCode.NOT_EMPTY
        || Lookups.isMissing(failure);
  }

  /** Returns false, having changed nothing, if a precondition fails or its path is gone. */
  static boolean apply(LeaseFs fs, List<PathChange.At> changes) {
    try {
      fs.apply(changes);
      return true;
    } catch (LeaseFsException failure) {
      if (failure.reason() == ErrorReason.CONDITION_FAILED || Lookups.isMissing(failure)) {
        return false;
      }
      throw failure;
    }
  }
}
