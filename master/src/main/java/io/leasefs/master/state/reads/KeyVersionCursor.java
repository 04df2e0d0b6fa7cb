package io.leasefs.master.state.reads;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import io.leasefs.master.state.trash.KeptEntries.Position;
import java.util.List;

/**
 * Where a listing of versions continues. It names no key that the caller may not see, and stays
 * valid if an entry is deleted.
 *
 * @param shown the position of the last item on the previous page
 * @param lastHidden the ordinal of the last entry that was skipped because the caller may not see
 *     it, or 0
 */
record KeyVersionCursor(Position shown, long lastHidden) {
  /** Stands for the ordinal of a key's live file or implied marker, which precede its entries. */
  static final long HEAD = Long.MAX_VALUE - 1;

  /** Continues with the versions of this key that have a lower ordinal, and then the next key. */
  static KeyVersionCursor after(String path, long ordinal) {
    return new KeyVersionCursor(new Position(path, ordinal), 0);
  }

  static KeyVersionCursor parse(String text) {
    List<String> parts = Splitter.on(' ').limit(3).splitToList(text);
    Long lastHidden = parts.size() == 3 ? Longs.tryParse(parts.get(0)) : null;
    Long ordinal = parts.size() == 3 ? Longs.tryParse(parts.get(1)) : null;
    if (lastHidden == null || ordinal == null) {
      throw invalid("not a cursor of this listing");
    }
    return new KeyVersionCursor(new Position(parts.get(2), ordinal), lastHidden);
  }

  String text() {
    return lastHidden + " " + shown.ordinal() + " " + shown.path();
  }
}
