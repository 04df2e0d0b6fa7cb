package io.leasefs.cluster.init;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.server.config.ConfigEditor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code init} that choose the directories of the named hosts. */
final class DiskOptions {
  @Option(
      names = "--disk",
      paramLabel = "DIR",
      split = ",",
      description =
          "Directories for chunks, one per disk. A known host keeps those that it has."
              + " Default: /var/lib/leasefs/chunkserver.")
  private List<String> disks = new ArrayList<>();

  @Option(
      names = "--master-data",
      paramLabel = "DIR",
      description = "Data directory of a new master. Default: /var/lib/leasefs/master.")
  private @Nullable String master;

  @Option(
      names = "--backup-dir",
      paramLabel = "DIR",
      description = "Where a new master writes backups. Default: /var/backups/leasefs.")
  private @Nullable String backups;

  boolean isGiven() {
    return !disks.isEmpty() || master != null || backups != null;
  }

  List<String> chunks() {
    return disks.isEmpty() ? List.of("/var/lib/leasefs/chunkserver") : disks;
  }

  String master() {
    return Objects.requireNonNullElse(master, "/var/lib/leasefs/master");
  }

  String backups() {
    return Objects.requireNonNullElse(backups, "/var/backups/leasefs");
  }

  /** Fails unless the options suit the host whose files are, or will be, in this directory. */
  void check(Path host) {
    if (!isGiven()) {
      return;
    }
    List<String> all = Stream.concat(chunks().stream(), Stream.of(master(), backups())).toList();
    for (String directory : all) {
      if (!directory.matches("(/[^/\\s\\p{Cntrl},#'\"\\\\]+)+/?")) {
        throw invalid(
            "not a directory for a server: '" + directory + "'",
            "give an absolute path without spaces, quotes or '#', such as /disk1/leasefs");
      }
    }
    Path masterFile = host.resolve("master.conf");
    Path chunkFile = host.resolve("chunkserver.conf");
    List<String> used = new ArrayList<>();
    if (Files.exists(masterFile)) {
      used.addAll(unchanged(masterFile, "data", master));
      used.addAll(unchanged(masterFile, "backup.dir", backups));
    } else {
      used.addAll(List.of(master(), backups()));
    }
    if (Files.exists(chunkFile)) {
      used.addAll(listedIn(chunkFile));
      used.addAll(missingFrom(chunkFile));
    } else {
      used.addAll(chunks());
    }
    for (String directory : used) {
      if (used.stream().filter(other -> path(other).startsWith(path(directory))).count() > 1) {
        throw invalid(
            directory + " is used twice, or contains another directory of the host",
            "give the chunks, the master and the backups directories of their own");
      }
    }
  }

  /** Adds the disks that an existing chunkserver.conf lacks. */
  void addTo(Path file) throws IOException {
    if (!disks.isEmpty()) {
      new ListChange(List.of(), missingFrom(file)).applyTo(file, "extra-data");
    }
  }

  private List<String> missingFrom(Path file) {
    List<Path> listed = listedIn(file).stream().map(DiskOptions::path).toList();
    return disks.stream().filter(disk -> !listed.contains(path(disk))).toList();
  }

  private static List<String> listedIn(Path file) {
    return Stream.of("data", "extra-data")
        .flatMap(name -> ConfigEditor.items(file, name).stream())
        .toList();
  }

  private static List<String> unchanged(Path file, String name, @Nullable String wanted) {
    List<String> present = ConfigEditor.items(file, name);
    if (wanted != null && present.stream().noneMatch(one -> path(one).equals(path(wanted)))) {
      throw invalid(
          file + " exists already, and its '" + name + "' is not " + wanted,
          "stop that master, move its directory, and edit that file");
    }
    return present;
  }

  private static Path path(String directory) {
    return Path.of(directory).normalize();
  }
}
