package io.leasefs.master.state;

import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.ClientCall;
import java.util.function.LongSupplier;

/**
 * The log entry in which a change is applied.
 *
 * @param term the Raft term of the entry
 * @param trashOrdinals gives a change the key for what it moves to the trash: the entry's ordinal,
 *     or in a batch a new one each time
 * @param noSpace if not empty, new files are refused with this message
 */
record ChangeContext(
    ClientCall call,
    SessionId session,
    long ordinal,
    long term,
    long wallMillis,
    LongSupplier trashOrdinals,
    String noSpace) {
  String user() {
    return call.user();
  }

  long trashOrdinal() {
    return trashOrdinals.getAsLong();
  }
}
