package io.leasefs.server.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The file systems that a machine has mounted, and those that it is configured to mount. */
public final class MountTable {
  private static final Pattern OCTAL_ESCAPE = Pattern.compile("\\\\([0-7]{3})");

  private static final Entry UNKNOWN = new Entry("", List.of());

  private final Set<String> configured;
  private final Map<String, Entry> mounted;

  /** How a file system is mounted. */
  public record Entry(String type, List<String> options) {}

  /** Both arguments have the format of fstab(5). */
  MountTable(String fstab, String mounts) {
    this.configured = mountPoints(fstab, /* disksOnly= */ true).keySet();
    this.mounted = mountPoints(mounts, /* disksOnly= */ false);
  }

  /** The table of this machine; empty if its mounts cannot be read. */
  public static MountTable read() {
    String mounts = text("/proc/self/mounts");
    return new MountTable(mounts.isEmpty() ? "" : text("/etc/fstab"), mounts);
  }

  /** The mount point of the disk that should hold this path, if that disk is not mounted. */
  public Optional<Path> missingMount(Path path) throws IOException {
    for (Path at = resolveLinks(path.toAbsolutePath());
        at.getParent() != null;
        at = at.getParent()) {
      if (mounted.containsKey(at.toString())) {
        return Optional.empty();
      }
      if (configured.contains(at.toString())) {
        return Optional.of(at);
      }
    }
    return Optional.empty();
  }

  /** The mount that holds this path. Its type is empty if it is not listed, as in a chroot. */
  public Entry holding(Path path) throws IOException {
    for (Path at = resolveLinks(path.toAbsolutePath()); at != null; at = at.getParent()) {
      Entry entry = mounted.get(at.getParent() == null ? "" : at.toString());
      if (entry != null) {
        return entry;
      }
    }
    return UNKNOWN;
  }

  /** Identifies a file system across machines. All containers of a machine have its boot id. */
  public static String fileSystemId(Path path) throws IOException {
    return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip()
        + "/"
        + Files.getAttribute(path, "unix:dev");
  }

  /** Resolves the part of the path that exists. */
  private static Path resolveLinks(Path path) throws IOException {
    Path parent = path.getParent();
    return parent == null || Files.exists(path)
        ? path.toRealPath()
        : resolveLinks(parent).resolve(path.getFileName()).normalize();
  }

  private static String text(String file) {
    try {
      return new String(Files.readAllBytes(Path.of(file)), UTF_8);
    } catch (IOException e) {
      return "";
    }
  }

  /** A disk is named by a path or by a tag such as UUID=, unlike tmpfs or proc. */
  private static Map<String, Entry> mountPoints(String table, boolean disksOnly) {
    Map<String, Entry> points = new HashMap<>();
    for (String line : table.lines().toList()) {
      String[] fields = line.strip().split("\\s+", -1);
      boolean disk = fields[0].startsWith("/") || fields[0].contains("=");
      if (fields.length > 1 && !fields[0].startsWith("#") && (disk || !disksOnly)) {
        points.put(
            unescape(fields[1]).replaceFirst("/+$", ""),
            fields.length > 3 ? new Entry(fields[2], List.of(fields[3].split(",", -1))) : UNKNOWN);
      }
    }
    return points;
  }

  private static String unescape(String field) {
    return OCTAL_ESCAPE
        .matcher(field)
        .replaceAll(code ->
            Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
  }
}
