package io.leasefs.master.state.changes;

import io.leasefs.common.api.Changes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One change as the master stores it; see {@link Changes.Change}. It has ids instead of paths, so
 * that the rename of a directory is one record.
 *
 * @param place the name that was removed, or else the one that the file has afterwards
 * @param origin the former name of a moved entry
 * @param kept the ordinal of a removal's trash entry, the id of a replaced content, or 0
 */
public record ChangeRecord(
    long position,
    long millis,
    Changes.Kind kind,
    long file,
    boolean directory,
    Place place,
    @Nullable Place origin,
    long kept,
    long command) {

  /** A name in a directory. The name is empty for the root, and for a deleted file. */
  @SuppressWarnings("ArrayRecordComponent") // It shares the inode's array, which never changes.
  public record Place(Ancestors ancestors, byte[] name) {}

  public List<Place> places() {
    return origin == null ? List.of(place) : List.of(origin, place);
  }
}
