package io.leasefs.chunkserver.store.directory;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Lineage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The content of a data directory's {@code disk} file, a text file that is replaced atomically:
 *
 * <pre>
 * format 3
 * id 6f1d0c2b7a5e4d3c9b8a7f6e5d4c3b2a
 * incarnation 7
 * confirmed 5
 * mark 9c41d2e07ab3f658
 * boot 4f2c1f5e-8f0e-4a52-9c5d-0c3a3c2b1a00
 * clean no
 * marks checked
 * failed 51c 77
 * crc 1e1c5ce2
 * </pre>
 *
 * The line {@code failed}, new in format 2, is omitted if it would be empty. Formats 1 and 2 have
 * no lineage: their incarnation counts as confirmed.
 *
 * @param id generated when the disk was first used
 * @param incarnation incremented at each start and before each new registration
 * @param lineage which incarnations have registered; never {@code restored}
 * @param boot the kernel's boot id, as of the last start that recovered every replica from any
 *     power cut
 * @param clean true if everything was flushed before the last stop
 * @param failed replicas that must not be trusted and for which no marker file could be created
 * @param legacyMarks true if failure marks may come from a version that also set them after
 *     transient errors; such a version ignores and drops the line {@code marks checked}
 */
public record DiskState(
    DiskId id,
    long incarnation,
    Lineage lineage,
    String boot,
    boolean clean,
    List<ChunkHandle> failed,
    boolean legacyMarks) {
  static final String NAME = "disk";
  static final int FORMAT = 3;

  public DiskState {
    failed = List.copyOf(failed);
  }

  /**
   * Reads the file; returns empty if the directory was never used.
   *
   * @throws LeaseFsException CORRUPT if the file cannot be parsed
   */
  public static Optional<DiskState> read(Disk disk) throws IOException {
    return disk.exists(NAME)
        ? Optional.of(parse(WholeFile.readText(disk, NAME, Integer.MAX_VALUE)))
        : Optional.empty();
  }

  /** Durably replaces the file. */
  public void write(Disk disk) throws IOException {
    WholeFile.replace(disk, NAME, StandardCharsets.UTF_8.encode(text()));
  }

  private String text() {
    String body =
        "format "
            + FORMAT
            + "\nid "
            + id
            + "\nincarnation "
            + incarnation
            + "\nconfirmed "
            + lineage.confirmed()
            + "\nmark "
            + Long.toHexString(lineage.mark())
            + "\nboot "
            + boot
            + "\nclean "
            + (clean ? "yes" : "no")
            + "\n"
            + (legacyMarks ? "" : "marks checked\n")
            + failedLine();
    return body + "crc " + checksum(body) + "\n";
  }

  private String failedLine() {
    if (failed.isEmpty()) {
      return "";
    }
    StringBuilder line = new StringBuilder("failed");
    for (ChunkHandle handle : failed) {
      line.append(' ').append(Long.toHexString(handle.value()));
    }
    return line.append('\n').toString();
  }

  private static List<ChunkHandle> handles(String digits) {
    List<ChunkHandle> handles = new ArrayList<>();
    for (String one : digits.split(" ", -1)) {
      if (!one.isEmpty()) {
        handles.add(new ChunkHandle(Long.parseUnsignedLong(one, 16)));
      }
    }
    return handles;
  }

  private static String checksum(String body) {
    return Integer.toHexString(Crc32c.of(StandardCharsets.UTF_8.encode(body)));
  }

  private static DiskState parse(String text) {
    Map<String, String> values = new LinkedHashMap<>();
    for (String line : text.split("\n", -1)) {
      int space = line.indexOf(' ');
      if (space > 0) {
        values.put(line.substring(0, space), line.substring(space + 1));
      }
    }
    try {
      // Verify the checksum first, in every format, so that a corrupt digit is not mistaken for a
      // newer format.
      int crcAt = text.indexOf("\ncrc ") + 1;
      if (crcAt == 0 || !checksum(text.substring(0, crcAt)).equals(values.get("crc"))) {
        throw corrupt();
      }
      int format = Integer.parseInt(values.getOrDefault("format", ""));
      if (format > FORMAT) {
        throw invalid(
            "the disk's format " + format + " is newer than this server, which reads " + FORMAT,
            "start the LeaseFS version that wrote it, or a newer one");
      }
      String incarnation = values.getOrDefault("incarnation", "");
      return new DiskState(
          new DiskId(values.getOrDefault("id", "")),
          Long.parseLong(incarnation),
          new Lineage(
              Long.parseLong(values.getOrDefault("confirmed", incarnation)),
              Long.parseUnsignedLong(values.getOrDefault("mark", "0"), 16),
              /* restored= */ false),
          values.getOrDefault("boot", ""),
          values.getOrDefault("clean", "").equals("yes"),
          handles(values.getOrDefault("failed", "")),
          !values.containsKey("marks"));
    } catch (IllegalArgumentException e) {
      throw corrupt();
    }
  }

  private static LeaseFsException corrupt() {
    return new LeaseFsException(
        ErrorCode.CORRUPT, "the file '" + NAME + "' in the data directory is corrupt");
  }
}
