package io.leasefs.master;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.master.term.TrashExpiry;
import java.io.IOException;
import java.nio.ByteBuffer;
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
  private static final String INCOMPLETE = NAME + ".new";
  private static final int MAX_BYTES = 64;
  private static final Pattern FORM = Pattern.compile("(\\d{1,18}) (\\d{1,18}) (\\d{1,18})\n");

  private TrashExpiryFile() {}

  /** Records the setting of this start. A full disk does not keep the master from starting. */
  static TrashExpiry update(Disk data, long settingMillis, long wallMillis) throws IOException {
    Optional<TrashExpiry> stored = read(data);
    TrashExpiry now =
        stored
            .map(last -> last.with(settingMillis, wallMillis))
            .orElse(TrashExpiry.of(settingMillis));
    if (!stored.equals(Optional.of(now))) {
      write(data, now);
    }
    if (now.at(wallMillis) > settingMillis) {
      logger.warn(
          "trash.expiry has been lowered, but the former value still applies until={}"
              + " hint=\"to free the space now, run 'leasefs trash empty --older AGE'\"",
          Instant.ofEpochMilli(now.untilMillis()));
    }
    return now;
  }

  private static Optional<TrashExpiry> read(Disk data) throws IOException {
    if (!data.exists(NAME)) {
      return Optional.empty();
    }
    ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
    try (DiskFile file = data.open(NAME, /* create= */ false)) {
      while (bytes.hasRemaining() && file.read(bytes, bytes.position()) > 0) {}
    }
    Matcher numbers = FORM.matcher(ISO_8859_1.decode(bytes.flip()));
    if (!numbers.matches()) {
      logger.warn("the last trash.expiry is not known, because its file is corrupt file={}", NAME);
      return Optional.empty();
    }
    return Optional.of(
        new TrashExpiry(
            Long.parseLong(numbers.group(1)),
            Long.parseLong(numbers.group(2)),
            Long.parseLong(numbers.group(3))));
  }

  private static void write(Disk data, TrashExpiry expiry) {
    String line = expiry.millis() + " " + expiry.formerMillis() + " " + expiry.untilMillis() + "\n";
    try {
      data.delete(INCOMPLETE);
      try (DiskFile file = data.open(INCOMPLETE, /* create= */ true)) {
        file.write(ISO_8859_1.encode(line), 0);
        file.force();
      }
      data.rename(INCOMPLETE, NAME);
      data.forceFolder("");
    } catch (IOException e) {
      logger.warn("trash.expiry cannot be recorded file={} error={}", NAME, e.toString());
    }
  }
}
