package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduled backups of one cluster in a local directory. It leaves other files alone. Blocks.
 */
final class BackupDirectory {
  private static final Logger logger = LoggerFactory.getLogger(BackupDirectory.class);
  private static final String SUFFIX = ".backup";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  private final Path directory;
  private final String prefix;

  /** Whether each backup was intact, least recently verified first. */
  private final SequencedMap<Instant, Boolean> verdicts = new LinkedHashMap<>();

  BackupDirectory(Path directory, String cluster) {
    this.directory = directory;
    this.prefix = "leasefs-" + URLEncoder.encode(cluster, StandardCharsets.UTF_8) + "-";
  }

  /** Takes a backup, which gets its name only once it is durable and has been read back. */
  void write(MastersApi master, Instant time) throws IOException {
    Path temporary = PrivateDirectories.create(directory).resolve(prefix + "unfinished");
    Files.deleteIfExists(temporary);
    Files.createFile(
        temporary,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try (FileChannel out = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
      Backup backup = master.createBackup().join();
      ByteBuffer page = ByteBuffer.wrap(backup.header());
      while (page.hasRemaining()) {
        out.write(page);
        if (!page.hasRemaining()) {
          page = master.readBackup(backup, out.position() - Backup.HEADER_BYTES).join();
        }
      }
      out.force(/* metaData= */ true);
      verify(temporary);
      Files.move(temporary, file(time), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    CheckpointStore.force(directory);
    verdicts.putLast(time.truncatedTo(ChronoUnit.SECONDS), true);
    logger.info("backup written file={}", file(time));
  }

  /** Has the next {@link #prune} read the newest backup again, and one other in turn. */
  void expireVerdicts() {
    verdicts.keySet().stream().max(Comparator.naturalOrder()).ifPresent(verdicts::remove);
    verdicts.pollFirstEntry();
  }

  /**
   * Verifies the backups without a verdict, and deletes those that are older than {@code keep}
   * intact ones. Backups from the future are ignored, so that a clock that was wrong displaces no
   * later ones.
   *
   * @return the time of the newest intact one
   */
  Optional<Instant> prune(int keep, Instant now) throws IOException {
    List<Instant> intact = new ArrayList<>();
    List<Instant> times = timesUntil(now);
    verdicts.keySet().retainAll(times);
    for (Instant time : times) {
      if (intact.size() == keep) {
        Files.deleteIfExists(file(time));
        verdicts.remove(time);
      } else if (verdicts.computeIfAbsent(time, _ -> isIntact(file(time)))) {
        intact.add(time);
      }
    }
    return intact.stream().findFirst();
  }

  /** Newest first. */
  private List<Instant> timesUntil(Instant now) throws IOException {
    try (Stream<Path> files = Files.list(PrivateDirectories.create(directory))) {
      return files
          .flatMap(file -> time(String.valueOf(file.getFileName())).stream())
          .filter(time -> !time.isAfter(now))
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }

  private Optional<Instant> time(String name) {
    if (!name.startsWith(prefix) || !name.endsWith(SUFFIX)) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          TIME.parse(
              name.substring(prefix.length(), name.length() - SUFFIX.length()), Instant::from));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  private Path file(Instant time) {
    return directory.resolve(prefix + TIME.format(time) + SUFFIX);
  }

  private static boolean isIntact(Path file) {
    try {
      verify(file);
      return true;
    } catch (IOException | LeaseFsException e) {
      logger.error("unusable backup file={} reason=\"{}\"", file, e.getMessage());
      return false;
    }
  }

  private static void verify(Path file) throws IOException {
    var _ = Backups.extract(file, OutputStream.nullOutputStream());
  }
}
