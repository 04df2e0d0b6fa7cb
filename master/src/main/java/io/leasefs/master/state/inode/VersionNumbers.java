package io.leasefs.master.state.inode;

import com.google.common.collect.TreeMultimap;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.VersionId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The numbers in the version ids of files. A file's number is its file id until it is written in
 * place in a versioned bucket. The copy of its former content then takes over the number, and the
 * file gets an unused file id as its new one. Numbers therefore grow with time, as file ids do.
 */
public final class VersionNumbers {
  /** Only for the files whose number is not their id. */
  private final NavigableMap<Long, Long> numbers = new TreeMap<>();

  /** The same by number. A file with hard links leaves a copy at each of its keys. */
  private final TreeMultimap<Long, Long> files = TreeMultimap.create();

  /** The empty files that are complete versions, unlike a new file that awaits its content. */
  private final NavigableSet<Long> empty = new TreeSet<>();

  public long of(Inode file) {
    return numbers.getOrDefault(file.id, file.id);
  }

  /** The id that names the file's version even if that is the null version. */
  public VersionId idOf(Inode file) {
    return VersionId.of(new FileId(of(file)));
  }

  /** The ids of the inodes that have this number, if they exist. */
  public List<Long> filesWith(long number) {
    List<Long> found = new ArrayList<>(files.get(number));
    if (!numbers.containsKey(number)) {
      found.add(number);
    }
    return found;
  }

  public void set(Inode file, long number) {
    forget(file);
    put(file.id, number);
  }

  private void put(long file, long number) {
    numbers.put(file, number);
    files.put(number, file);
  }

  public boolean isEmptyVersion(Inode file) {
    return empty.contains(file.id);
  }

  public void markEmptyVersion(Inode file, boolean isEmpty) {
    if (isEmpty) {
      empty.add(file.id);
    } else {
      empty.remove(file.id);
    }
  }

  public void forget(Inode inode) {
    Long number = numbers.remove(inode.id);
    if (number != null) {
      files.remove(number, inode.id);
    }
    empty.remove(inode.id);
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addPairs(numbers);
    snapshot.addList(new ArrayList<>(empty), StateSink::number);
  }

  public void read(StateSource source) {
    source.pairs(this::put);
    source.numbers(empty::add);
  }
}
