package io.leasefs.master.state;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.state.namespace.Namespace;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The log entry in which a change is applied.
 *
 * @param term the Raft term of the entry
 * @param trashOrdinals gives a change the key for what it moves to the trash: the entry's ordinal,
 *     or in a batch a new one each time
 * @param noSpace if not empty, new files are refused with this message
 * @param newId the reserved id of the one inode that the change creates
 */
record ChangeContext(
    ClientCall call,
    SessionId session,
    long ordinal,
    long term,
    long wallMillis,
    LongSupplier trashOrdinals,
    String noSpace,
    Optional<FileId> newId) {
  ChangeContext(
      ClientCall call,
      SessionId session,
      long ordinal,
      long term,
      long wallMillis,
      LongSupplier trashOrdinals,
      String noSpace) {
    this(call, session, ordinal, term, wallMillis, trashOrdinals, noSpace, Optional.empty());
  }

  ChangeContext forStep(long stepMillis, Optional<FileId> reserved) {
    return new ChangeContext(
        call, session, ordinal, term, stepMillis, trashOrdinals, noSpace, reserved);
  }

  /** The source of the ids of the inodes that the change creates. */
  LongSupplier ids(Namespace namespace) {
    return () -> newId.map(FileId::value).orElseGet(() -> namespace.inodes.reserveIds(1, ordinal));
  }

  String user() {
    return call.user();
  }

  boolean isSuperuser() {
    return call.caller().map(Identity::isSuperuser).orElse(true);
  }

  long trashOrdinal() {
    return trashOrdinals.getAsLong();
  }
}
