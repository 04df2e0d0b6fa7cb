package io.leasefs.s3.store;

import com.google.common.base.Splitter;
import io.leasefs.common.model.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Where a listing of versions continues within a key. Clients often delete the versions of a page
 * before they ask for the next, so the marker also names the first version that they have not seen.
 *
 * @param last the last version that was listed; empty if the key has no further versions
 * @param next the version after it, if that is known
 */
public record VersionMarker(Optional<VersionId> last, Optional<VersionId> next) {
  public static final VersionMarker END_OF_KEY =
      new VersionMarker(Optional.empty(), Optional.empty());

  private static final String END = "end";

  static VersionMarker after(VersionId last) {
    return new VersionMarker(Optional.of(last), Optional.empty());
  }

  /** Reads a {@link #text}, which may be a plain version id. */
  public static VersionMarker parse(String text, Function<String, VersionId> parseId) {
    if (text.equals(END)) {
      return END_OF_KEY;
    }
    List<VersionId> ids = Splitter.on('-').limit(2).splitToStream(text).map(parseId).toList();
    return new VersionMarker(Optional.of(ids.getFirst()), ids.stream().skip(1).findFirst());
  }

  public String text() {
    return last.map(VersionId::text).orElse(END) + next.map(id -> "-" + id).orElse("");
  }
}
