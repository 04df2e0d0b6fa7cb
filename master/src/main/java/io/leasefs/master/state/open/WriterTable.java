package io.leasefs.master.state.open;

import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultimap;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.FileEntry.Opening;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTable;
import io.leasefs.master.state.inode.Names;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The files that are open for writing, their fencing tokens, and the owners of unfinished puts. */
public final class WriterTable {
  /** A time that the master has given an open file, and the times that it has replaced. */
  public record ProvisionalTime(long millis, long formerModifiedMillis, long formerChangedMillis) {}

  private final NavigableMap<Long, List<Opening>> openings = new TreeMap<>();
  private final TreeMultimap<SessionId, FileId> openFiles = TreeMultimap.create();
  private final NavigableMap<Long, Long> fenceFloors = new TreeMap<>();
  private final NavigableMap<Long, SessionId> hidden = new TreeMap<>();
  private final SetMultimap<SessionId, Long> hiddenBySession = TreeMultimap.create();
  private LongSupplier firstLockToken = () -> Long.MAX_VALUE;
  private BiConsumer<FileId, SessionId> onClose = (_, _) -> {};
  private Consumer<FileId> onLastClose = _ -> {};
  private final NavigableSet<Long> truncated = new TreeSet<>();

  /** Files with an open chunk whose seal must not change the modification time. */
  private final NavigableSet<Long> finalTimes = new TreeSet<>();

  /** Open files whose modification time a user has set since the last write. */
  private final NavigableSet<Long> timesSetSinceWrite = new TreeSet<>();

  /** Files whose exclusive writer has let its delegation session expire. */
  private final NavigableSet<Long> expired = new TreeSet<>();

  /** Each lasts until an opening of its file ends. */
  private final NavigableMap<Long, ProvisionalTime> provisionalTimes = new TreeMap<>();

  public List<Opening> openings(FileId file) {
    return openings.getOrDefault(file.value(), List.of());
  }

  public Optional<Opening> exclusiveOpening(FileId file) {
    return openings(file).stream().findFirst().filter(Opening::exclusive);
  }

  /** Whether the file's exclusive opening is to end as soon as another writer wants the file. */
  public boolean isExpired(FileId file) {
    return expired.contains(file.value());
  }

  /** Marks or unmarks the exclusive openings of a session. */
  public void setExpired(SessionId session, boolean isExpired) {
    for (FileId file : openFiles(session)) {
      if (isExpired && exclusiveOpening(file).isPresent()) {
        expired.add(file.value());
      } else {
        expired.remove(file.value());
      }
    }
  }

  public void checkNoWriter(FilePath path, FileId file) {
    if (isExpired(file)) {
      throw LeaseFsException.at(path.text(), ErrorCode.BUSY, "is being recovered from its writer");
    }
    if (!openings(file).isEmpty()) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.FILE_IN_USE,
          "is open for writing; wait until its writer closes it");
    }
  }

  public NavigableSet<FileId> openFiles(SessionId session) {
    return openFiles.get(session);
  }

  public Stream<FileId> allOpenFiles() {
    return openings.keySet().stream().map(FileId::new);
  }

  /** A view of the ids of the open files above this one, in order. */
  public Iterable<Long> openFilesAfter(long file) {
    return openings.tailMap(file, false).keySet();
  }

  public long fenceFloor(FileId file) {
    return fenceFloors.getOrDefault(file.value(), 0L);
  }

  /** Whether a truncation has ever removed a chunk of the file. */
  public boolean wasTruncated(FileId file) {
    return truncated.contains(file.value());
  }

  public void markTruncated(FileId file) {
    truncated.add(file.value());
  }

  public boolean hasFinalTime(FileId file) {
    return finalTimes.contains(file.value());
  }

  /** False if the file's open chunks are only being trimmed or repaired, or await their seal. */
  public boolean mayWriteOpenChunks(FileId file) {
    return !hasFinalTime(file) || !openings(file).isEmpty();
  }

  public void setFinalTime(FileId file, boolean isFinal) {
    if (isFinal) {
      finalTimes.add(file.value());
    } else {
      finalTimes.remove(file.value());
    }
  }

  public boolean isTimeSetSinceWrite(FileId file) {
    return timesSetSinceWrite.contains(file.value());
  }

  public void markTimeSetSinceWrite(FileId file, boolean isSet) {
    if (isSet) {
      timesSetSinceWrite.add(file.value());
    } else {
      timesSetSinceWrite.remove(file.value());
    }
  }

  public Optional<ProvisionalTime> provisionalTime(FileId file) {
    return Optional.ofNullable(provisionalTimes.get(file.value()));
  }

  public void setProvisionalTime(FileId file, ProvisionalTime time) {
    provisionalTimes.put(file.value(), time);
  }

  /** Sets who learns of each opening that {@link #close} ends. */
  public void onClose(BiConsumer<FileId, SessionId> listener) {
    onClose = listener;
  }

  /** Sets who learns that a file has lost its last opening, also with the end of a session. */
  public void onLastClose(Consumer<FileId> listener) {
    onLastClose = listener;
  }

  public void setFirstLockToken(LongSupplier source) {
    firstLockToken = source;
  }

  /**
   * Keeps a former lock holder from replacing a file that it can no longer write. Tokens below the
   * first lock's are exempt, so that logs from before locks existed keep their meaning.
   */
  public void checkReplace(FilePath path, long existing, long replacement) {
    checkReplaceWithToken(path, existing, fenceFloor(new FileId(replacement)));
  }

  public void checkReplaceWithToken(FilePath path, long existing, long token) {
    long floor = fenceFloor(new FileId(existing));
    if (floor >= firstLockToken.getAsLong() && token < floor) {
      throw LeaseFsException.at(
          path.text(), ErrorCode.FENCED, "replacing it needs a fencing token of at least " + floor);
    }
  }

  public void open(Inode.File file, Opening opening) {
    FileId id = new FileId(file.id);
    List<Opening> more = new ArrayList<>(openings(id));
    more.add(opening);
    openings.put(file.id, List.copyOf(more));
    finalTimes.remove(file.id);
    openFiles.put(opening.session(), id);
    if (opening.token() > fenceFloor(id)) {
      fenceFloors.put(file.id, opening.token());
    }
  }

  /** Ends one opening. Returns false if it does not exist. */
  public boolean close(FileId file, SessionId session, long openNumber) {
    List<Opening> left = new ArrayList<>(openings(file));
    if (!left.removeIf(o -> o.session().equals(session) && o.openNumber() == openNumber)) {
      return false;
    }
    putOpenings(file, left);
    onClose.accept(file, session);
    if (left.stream().noneMatch(o -> o.session().equals(session))) {
      openFiles.remove(session, file);
    }
    return true;
  }

  /** Records that the file is deleted when the session ends, unless it is renamed first. */
  public void beginPut(long file, SessionId session) {
    hidden.put(file, session);
    hiddenBySession.put(session, file);
  }

  public void finishPut(long file) {
    SessionId session = hidden.remove(file);
    if (session != null) {
      hiddenBySession.remove(session, file);
    }
  }

  public boolean hasUnfinishedPuts(SessionId session) {
    return hiddenBySession.containsKey(session);
  }

  public boolean hasUnfinishedPuts() {
    return !hidden.isEmpty();
  }

  public boolean isUnfinishedPut(long file) {
    return hidden.containsKey(file);
  }

  /** Closes the session's files and returns its unfinished puts. */
  public List<Long> endSession(SessionId session) {
    for (FileId file : openFiles.removeAll(session)) {
      List<Opening> left = new ArrayList<>(openings(file));
      left.removeIf(o -> o.session().equals(session));
      putOpenings(file, left);
    }
    List<Long> unfinished = List.copyOf(hiddenBySession.removeAll(session));
    unfinished.forEach(hidden::remove);
    return unfinished;
  }

  /** Forgets an inode that no longer exists. */
  public void remove(Inode inode) {
    for (Opening opening : openings(new FileId(inode.id))) {
      openFiles.remove(opening.session(), new FileId(inode.id));
    }
    openings.remove(inode.id);
    expired.remove(inode.id);
    fenceFloors.remove(inode.id);
    finishPut(inode.id);
    truncated.remove(inode.id);
    finalTimes.remove(inode.id);
    timesSetSinceWrite.remove(inode.id);
    provisionalTimes.remove(inode.id);
  }

  private void putOpenings(FileId file, List<Opening> left) {
    provisionalTimes.remove(file.value());
    if (left.isEmpty()) {
      openings.remove(file.value());
      timesSetSinceWrite.remove(file.value());
      expired.remove(file.value());
      onLastClose.accept(file);
    } else {
      openings.put(file.value(), List.copyOf(left));
    }
  }

  public void write(StateSink sink) {
    sink.number(openings.size());
    openings.forEach((file, list) -> {
      sink.number(file);
      sink.number(list.size());
      for (Opening opening : list) {
        sink.number(opening.session().value());
        sink.number(opening.openNumber());
        sink.number(opening.token());
        sink.flag(opening.exclusive());
      }
    });
    sink.pairs(fenceFloors);
    sink.number(hidden.size());
    hidden.forEach((file, session) -> {
      sink.number(file);
      sink.number(session.value());
    });
    sink.numbers(truncated);
    sink.numbers(finalTimes);
    sink.numbers(expired);
    sink.number(provisionalTimes.size());
    provisionalTimes.forEach((file, time) -> {
      sink.number(file);
      sink.number(time.millis());
      sink.number(time.formerModifiedMillis());
      sink.number(time.formerChangedMillis());
    });
    sink.numbers(timesSetSinceWrite);
  }

  public void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      long file = source.number();
      List<Opening> list = new ArrayList<>();
      for (long count = source.number(); count > 0; count--) {
        Opening opening =
            new Opening(
                new SessionId(source.number()),
                source.number(),
                source.number(),
                source.format() >= 5 && source.flag());
        list.add(opening);
        openFiles.put(opening.session(), new FileId(file));
      }
      openings.put(file, List.copyOf(list));
    }
    source.pairs(fenceFloors::put);
    source.repeat(() -> beginPut(source.number(), new SessionId(source.number())));
    source.repeatSince(4, () -> truncated.add(source.number()));
    source.repeatSince(6, () -> finalTimes.add(source.number()));
    source.repeatSince(7, () -> expired.add(source.number()));
    for (long left = source.format() >= 11 ? source.number() : 0; left > 0; left--) {
      provisionalTimes.put(
          source.number(), new ProvisionalTime(source.number(), source.number(), source.number()));
    }
    source.repeatSince(12, () -> timesSetSinceWrite.add(source.number()));
  }

  public void invariant(InodeTable inodes) {
    TreeMultimap<SessionId, FileId> expected = TreeMultimap.create();
    openings.forEach((file, list) -> {
      require(inodes.get(file) instanceof Inode.File && !list.isEmpty(), "openings of " + file);
      for (Opening opening : list) {
        require(!opening.exclusive() || list.size() == 1, "exclusive opening of " + file);
        expected.put(opening.session(), new FileId(file));
      }
    });
    require(expected.equals(openFiles), "open files by session");
    require(openings.keySet().containsAll(provisionalTimes.keySet()), "provisional times");
    require(openings.keySet().containsAll(timesSetSinceWrite), "times set since a write");
    for (long file : fenceFloors.keySet()) {
      require(inodes.get(file) != null, "fence floor of " + file);
    }
    for (long file : expired) {
      require(exclusiveOpening(new FileId(file)).isPresent(), "expired opening of " + file);
    }
    for (long file : finalTimes) {
      require(inodes.get(file) instanceof Inode.File, "final time of " + file);
    }
    require(hiddenBySession.size() == hidden.size(), "unfinished puts by session");
    for (long file : hidden.keySet()) {
      require(hiddenBySession.containsEntry(hidden.get(file), file), "session of put " + file);
      Inode inode = inodes.get(file);
      require(inode != null && Names.startsHidden(inode.name), "unfinished put " + file);
    }
  }

  private static void require(boolean holds, String what) {
    if (!holds) {
      throw new IllegalStateException("writer table: " + what);
    }
  }
}
