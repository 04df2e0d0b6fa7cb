package io.leasefs.server.certs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/** Writes keys and the files that go with them. */
public final class AtomicFiles {
  private AtomicFiles() {}

  /** Atomically replaces a file, setting its permissions before any content is written. */
  public static void replace(Path file, String text, String mode) throws IOException {
    Path parent =
        Files.createDirectories(Objects.requireNonNull(file.toAbsolutePath().getParent()));
    Path temporary =
        Files.createTempFile(
            parent,
            ".",
            ".new",
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode)));
    try {
      Files.writeString(temporary, text, StandardOpenOption.SYNC);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }
}
