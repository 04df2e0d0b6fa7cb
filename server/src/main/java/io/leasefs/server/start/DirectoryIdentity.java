package io.leasefs.server.start;

import static com.google.common.base.Preconditions.checkArgument;
import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The identity of a data directory, which is the content of its file {@code VERSION}.
 *
 * <pre>
 * format: 1
 * role: chunkserver
 * server: cs1
 * cluster: 6f0c6d3e4b5a4f0e9a60c2f1f6a0a9d1
 * crc32c: 3f720915
 * </pre>
 *
 * The lines are in this order, each ending in a line feed. {@code cluster} is omitted until the
 * server has joined one. The CRC32C covers all preceding lines. Future formats must keep the first
 * and the last line, so that an old release can distinguish a newer format from a corrupt digit.
 *
 * @param format the format version of all files in the directory
 * @param role {@code master} or {@code chunkserver}
 * @param server name of the server within its role
 * @param cluster id of the cluster, once it is known
 */
public record DirectoryIdentity(int format, String role, String server, Optional<String> cluster) {
  private static final String MASTER = "master";

  private static final Pattern WORD = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
  private static final Pattern FIRST_LINE = Pattern.compile("format: (\\d{1,9})");

  /**
   * The format of a directory at this feature level.
   *
   * <p>Master formats: in 2, a close names the chunk that it seals; in 3, raising the generation
   * ends sessions and advances versions; in 4, registrations have a lineage; 5 has batched log
   * entries and checkpoint format 3; 6 has callers in the log and checkpoint format 5; 7 has
   * checkpoint format 6; 8 has checkpoint format 7; 9 to 12 have feature levels 2 to 5.
   *
   * <p>Chunkserver formats: in 2, the file {@code server} has an ordinal; 3 stores sealed replicas
   * in packs; 4 to 7 have feature levels 2 to 5.
   */
  static int formatAt(FeatureLevel level, String role) {
    boolean master = role.equals(MASTER);
    return switch (level.number()) {
      case 4 -> master ? 11 : 6;
      case 5 -> master ? 12 : 7;
      default -> throw new IllegalArgumentException("feature level " + level + " has no format");
    };
  }

  /** The newest format that this release reads. */
  public static int newestFormat(String role) {
    return formatAt(FeatureLevel.NEWEST, role);
  }

  public DirectoryIdentity {
    checkArgument(format >= 1, "format %s is not 1 or more", format);
    checkArgument(WORD.matcher(role).matches(), "not a role: '%s'", role);
    checkArgument(isName(server), "not a server's name: '%s'", server);
    cluster.ifPresent(id -> checkArgument(isName(id), "not a cluster's id: '%s'", id));
  }

  /**
   * Whether it is a valid server or cluster name: 1 to 63 letters, digits, dots, dashes or
   * underscores.
   */
  public static boolean isName(String text) {
    return WORD.matcher(text).matches();
  }

  byte[] toBytes() {
    StringBuilder lines = new StringBuilder();
    lines.append("format: ").append(format).append('\n');
    lines.append("role: ").append(role).append('\n');
    lines.append("server: ").append(server).append('\n');
    cluster.ifPresent(id -> lines.append("cluster: ").append(id).append('\n'));
    String crc = crc(lines.toString());
    lines.append("crc32c: ").append(crc).append('\n');
    return lines.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** This identity with at least the format of this level, which older releases refuse. */
  DirectoryIdentity raisedTo(FeatureLevel level) {
    if (level.isBelow(FeatureLevel.OLDEST)) {
      return raisedTo(FeatureLevel.OLDEST); // old entries that are replayed have lower levels
    }
    return new DirectoryIdentity(Math.max(format, formatAt(level, role)), role, server, cluster);
  }

  /**
   * Parses the content of a {@code VERSION} file.
   *
   * @param file used only in error messages
   * @throws LeaseFsException if the format is newer or the file is corrupt
   */
  static DirectoryIdentity fromBytes(byte[] bytes, Path file) {
    String content = new String(bytes, StandardCharsets.UTF_8);
    int crcLine = content.lastIndexOf("crc32c: ");
    if (crcLine < 0
        || !content
            .substring(crcLine)
            .equals("crc32c: " + crc(content.substring(0, crcLine)) + "\n")) {
      throw corrupt(file);
    }
    String first = content.substring(0, content.indexOf('\n'));
    var format = FIRST_LINE.matcher(first);
    if (format.matches() && Integer.parseInt(format.group(1)) > newestFormat(MASTER)) {
      throw newer(format.group(1), newestFormat(MASTER), file);
    }
    Map<String, String> lines = new LinkedHashMap<>();
    for (String line : content.substring(0, crcLine).split("\n", 0)) {
      int colon = line.indexOf(": ");
      if (colon < 0 || lines.put(line.substring(0, colon), line.substring(colon + 2)) != null) {
        throw corrupt(file);
      }
    }
    DirectoryIdentity found;
    try {
      found =
          new DirectoryIdentity(
              Integer.parseInt(lines.getOrDefault("format", "")),
              lines.getOrDefault("role", ""),
              lines.getOrDefault("server", ""),
              Optional.ofNullable(lines.get("cluster")));
    } catch (IllegalArgumentException e) {
      throw corrupt(file);
    }
    if (found.format() > newestFormat(found.role())) {
      throw newer(lines.getOrDefault("format", ""), newestFormat(found.role()), file);
    }
    return found;
  }

  private static LeaseFsException newer(String format, int newest, Path file) {
    return invalid(
        file
            + ": the directory has format "
            + format
            + ", this program knows formats up to "
            + newest,
        "start the version of LeaseFS that wrote it, or a newer one");
  }

  private static LeaseFsException corrupt(Path file) {
    return new LeaseFsException(
        ErrorCode.CORRUPT,
        file + ": is corrupt",
        "restore the directory from a backup; if it holds nothing needed, start with an empty one");
  }

  /** The CRC32C of a text file's lines, in hexadecimal. */
  static String crc(String lines) {
    return "%08x".formatted(Crc32c.of(StandardCharsets.UTF_8.encode(lines)));
  }
}
