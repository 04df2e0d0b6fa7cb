package io.leasefs.csi.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Maps the ids of volumes and snapshots to directories below one root.
 *
 * <pre>
 * ROOT/ID              a volume
 * ROOT/.snapshots/ID   a snapshot
 * ROOT/.drafts/DIGEST  either of them, while it is created
 * ROOT/.deleted/LABEL  an empty directory that follows a volume to the trash, and names its claim
 * </pre>
 */
public record VolumeLayout(FilePath root) {
  private static final Pattern ID = Pattern.compile("\\w[\\w.-]{0,127}");
  private static final String PATH_ATTRIBUTE = "path";

  /** Returns the directory to mount. A static volume may name any in its attributes. */
  public FilePath directory(String id, Map<String, String> attributes) {
    String path = attributes.get(PATH_ATTRIBUTE);
    return path == null ? volume(id) : FilePath.parse(path);
  }

  /** Returns a file name that is unique to any text. */
  public static String digest(String text) {
    return Hashing.sha256().hashString(text, UTF_8).toString();
  }

  /** A name is its own id if possible. Only the ids of other names begin with an underscore. */
  static String idOf(String name) {
    return isId(name) && !name.startsWith("_") ? name : "_" + digest(name);
  }

  static boolean isId(String text) {
    return ID.matcher(text).matches();
  }

  FilePath volume(String id) {
    return root.child(checked(id));
  }

  FilePath snapshots() {
    return root.child(".snapshots");
  }

  FilePath snapshot(String id) {
    return snapshots().child(checked(id));
  }

  FilePath drafts() {
    return root.child(".drafts");
  }

  FilePath draft(String request) {
    return drafts().child(digest(request));
  }

  FilePath labels() {
    return root.child(".deleted");
  }

  FilePath label(String id, long capacityBytes, String claim) {
    String name = id + ",bytes=" + capacityBytes + ",claim=" + claim.replaceAll("[^\\w.-]", ":");
    return labels().child(name.substring(0, Math.min(name.length(), FilePath.MAX_NAME_BYTES)));
  }

  private static String checked(String id) {
    if (!isId(id)) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND,
          "'" + id + "' is not the id of a volume or snapshot",
          "to mount another directory, set the volume attribute '" + PATH_ATTRIBUTE + "'");
    }
    return id;
  }
}
