package io.leasefs.common.api;

import com.google.common.base.Splitter;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/** The messages with which a client follows the changes below a directory. */
@Internal
public final class Following {
  /** In the place of a cursor: the feed begins at the present. */
  public static final String NOW = "now";

  /** In the place of a cursor: the feed begins with a rescan of the whole directory. */
  public static final String SCAN_FIRST = "scan";

  /** The longest that one request waits at the master. */
  public static final long MAX_WAIT_NANOS = 10_000_000_000L;

  private Following() {}

  /** What a request asks for. */
  @Internal
  public enum Mode {
    /** Only a checked cursor, once the holders of delegations have sent their changes. */
    OPEN,
    /** The changes of the tree. */
    TREE,
    /** Also, for a superuser, the markers and deleted versions that leave the tree as it is. */
    VERSIONS
  }

  /** A request for the changes after a cursor. It waits for the first one up to that time. */
  @Internal
  public record Query(FilePath directory, String cursor, Mode mode, long waitNanos) {
    /** The same request for the changes after another cursor. */
    public Query at(String next) {
      return new Query(directory, next, mode, waitNanos);
    }
  }

  /** The next changes. Even an empty page may not have {@code caughtUp} with the records. */
  @Internal
  public record Page(List<FileChange> changes, String cursor, boolean caughtUp) {
    public Page {
      changes = List.copyOf(changes);
    }
  }

  /**
   * All that is known about a reader; the master keeps nothing.
   *
   * @param cluster the {@link #hash} of the cluster's id, as {@code path} is of the followed path
   * @param directory the id of the directory that had the path, or {@link #NO_DIRECTORY}
   * @param position the last record that the reader has had in whole
   * @param step the last part that it has had of the record after that, or 0
   * @param unsureUntil the reader's scans may have seen the changes up to this position
   */
  @Internal
  public record Cursor(
      long cluster, long path, long directory, long position, long step, long unsureUntil) {
    public static final long NO_DIRECTORY = -1;

    /** The reader has yet to scan, so its next request decides until when it is unsure. */
    public static final long SCANNING = -1;

    private static final int RADIX = Character.MAX_RADIX;
    private static final Pattern FORM = Pattern.compile("c1(\\.-?[0-9a-z]{1,13}){7}");

    /** Fails with INVALID_ARGUMENT unless this is the whole text of a cursor. */
    public static Cursor parse(String text) {
      try {
        if (FORM.matcher(text).matches()) {
          long[] parts =
              Splitter.on('.')
                  .splitToStream(text)
                  .mapToLong(part -> Long.parseLong(part, RADIX))
                  .toArray();
          Cursor cursor = new Cursor(parts[1], parts[2], parts[3], parts[4], parts[5], parts[6]);
          if (cursor.text().equals(text) && cursor.directory >= NO_DIRECTORY) {
            return cursor;
          }
        }
      } catch (NumberFormatException tooLarge) {
        // It gets the same message as any other damage.
      }
      throw LeaseFsException.invalid(
          "the cursor is damaged or incomplete", "give it exactly as you have received it");
    }

    /** A short checksum. */
    public static long hash(String text) {
      CRC32C crc = new CRC32C();
      crc.update(text.getBytes(StandardCharsets.UTF_8));
      return crc.getValue();
    }

    /** For a reader that will scan before its next request. */
    public Cursor scanning() {
      return new Cursor(cluster, path, directory, position, step, SCANNING);
    }

    public String text() {
      StringBuilder text = new StringBuilder(64).append("c1.");
      for (long part : new long[] {cluster, path, directory, position, step, unsureUntil}) {
        text.append(Long.toString(part, RADIX)).append('.');
      }
      return text.append(Long.toString(hash(text.toString()), RADIX)).toString();
    }
  }
}
