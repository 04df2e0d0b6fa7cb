package io.leasefs.master;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasefs.master.term.TrashExpiry;
import io.leasefs.server.start.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Remembers a master's {@link TrashExpiry} from one start to the next. */
final class TrashExpiryFile {
  private static final Logger logger = LoggerFactory.getLogger(TrashExpiryFile.class);
  private static final String NAME = "trash-expiry";
  private static final Pattern FORM = Pattern.compile("(\\d{1,18}) (\\d{1,18}) (\\d{1,18})\n");

  private TrashExpiryFile() {}

  /** Records the setting of this start. A full disk does not keep the master from starting. */
  static TrashExpiry update(Path data, long settingMillis, long wallMillis) throws IOException {
    Path file = data.resolve(NAME);
    Optional<TrashExpiry> stored = read(file);
    TrashExpiry now =
        stored
            .map(last -> last.with(settingMillis, wallMillis))
            .orElse(TrashExpiry.of(settingMillis));
    if (!stored.equals(Optional.of(now))) {
      write(file, now);
    }
    if (now.at(wallMillis) > settingMillis) {
      logger.warn(
          "trash.expiry has been lowered, but the former value still applies until={}"
              + " hint=\"to free the space now, run 'leasefs trash empty --older AGE'\"",
          Instant.ofEpochMilli(now.untilMillis()));
    }
    return now;
  }

  private static Optional<TrashExpiry> read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    Matcher numbers = FORM.matcher(Files.readString(file, ISO_8859_1));
    if (!numbers.matches()) {
      logger.warn("the last trash.expiry is not known, because its file is corrupt file={}", file);
      return Optional.empty();
    }
    return Optional.of(
        new TrashExpiry(
            Long.parseLong(numbers.group(1)),
            Long.parseLong(numbers.group(2)),
            Long.parseLong(numbers.group(3))));
  }

  private static void write(Path file, TrashExpiry expiry) {
    String line = expiry.millis() + " " + expiry.formerMillis() + " " + expiry.untilMillis() + "\n";
    try {
      DurableFile.replace(file, line.getBytes(ISO_8859_1));
    } catch (IOException e) {
      logger.warn("trash.expiry cannot be recorded file={} error={}", file, e.toString());
    }
  }
}
