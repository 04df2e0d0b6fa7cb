package io.leasefs.master.state.open;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.common.collect.TreeMultimap;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongFunction;

/**
 * The files that client sessions keep usable after their deletion, as POSIX does for open files.
 */
public final class HoldTable {
  static final int MAX_PER_SESSION = 65_536;

  private final TreeMultimap<Long, SessionId> holders = TreeMultimap.create();
  private final TreeMultimap<SessionId, Long> held = TreeMultimap.create();

  /** Held files that have been deleted permanently. */
  private final NavigableSet<Long> unlinked = new TreeSet<>();

  public Set<SessionId> holders(long file) {
    return holders.get(file);
  }

  public Set<Long> heldBy(SessionId session) {
    return Collections.unmodifiableSet(held.get(session));
  }

  public Set<Long> unlinked() {
    return Collections.unmodifiableSet(unlinked);
  }

  public void hold(long file, SessionId session) {
    if (held.get(session).size() >= MAX_PER_SESSION && !held.containsEntry(session, file)) {
      throw new LeaseFsException(
          ErrorCode.NO_SPACE,
          "a client may hold at most " + MAX_PER_SESSION + " files",
          "release some");
    }
    holders.put(file, session);
    held.put(session, file);
  }

  /** Returns whether this was the last hold on an unlinked file. */
  public boolean release(long file, SessionId session) {
    holders.remove(file, session);
    held.remove(session, file);
    return !holders.containsKey(file) && unlinked.remove(file);
  }

  /** The file is being deleted permanently. Returns whether a hold keeps it. */
  public boolean keeps(long file) {
    if (holders.containsKey(file)) {
      unlinked.add(file);
    }
    return unlinked.contains(file);
  }

  /** An unlinked file has a name again. */
  public void relink(long file) {
    unlinked.remove(file);
  }

  /** Forgets a file that no longer exists. */
  public void remove(long file) {
    holders.removeAll(file).forEach(session -> held.remove(session, file));
    unlinked.remove(file);
  }

  /** Forgets the files whose ids are at least {@code from}, and below {@code to}. */
  public void removeRange(long from, long to) {
    List.copyOf(holders.keySet().subSet(from, to)).forEach(this::remove);
  }

  public void write(StateSink sink) {
    sink.number(holders.size());
    holders.forEach((file, session) -> {
      sink.number(file);
      sink.number(session.value());
    });
    sink.numbers(unlinked);
  }

  public void read(StateSource source) {
    // As in the running state, a session's holds share its id.
    Interner<SessionId> sessions = Interners.newStrongInterner();
    source.repeat(() -> hold(source.number(), sessions.intern(new SessionId(source.number()))));
    source.numbers(unlinked::add);
  }

  public void invariant(LongFunction<Inode> inodes) {
    if (!holders.keySet().containsAll(unlinked)
        || !holders.keySet().stream().allMatch(id -> inodes.apply(id) instanceof Inode.File)) {
      throw new IllegalStateException(
          "holds " + holders + " do not match the files; unlinked: " + unlinked);
    }
  }
}
