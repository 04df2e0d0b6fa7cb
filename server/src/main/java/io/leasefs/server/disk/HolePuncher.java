package io.leasefs.server.disk;

import io.leasefs.server.disk.SystemCalls.Descriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/** Frees ranges of an open file with Linux's {@code fallocate}. Thread-safe. */
final class HolePuncher {
  private static final int KEEP_SIZE_AND_PUNCH_HOLE = 3;

  private final Path path;

  /** Detects that the path names another file. */
  private final @Nullable Object fileKey;

  /** The file at {@code path} must stay open for as long as this is used. */
  HolePuncher(Path path) {
    this.path = path;
    this.fileKey = currentKey();
  }

  /** Returns false if that has failed. The caller then writes zeros, which shows a real fault. */
  boolean tryPunch(long position, long count) {
    if (fileKey == null) {
      return false;
    }
    try (Descriptor file = SystemCalls.openForWriting(path)) {
      if (!fileKey.equals(currentKey())) {
        return false;
      }
      file.fallocate(KEEP_SIZE_AND_PUNCH_HOLE, position, count);
      return true;
    } catch (IOException unsupported) {
      return false;
    }
  }

  private @Nullable Object currentKey() {
    try {
      return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    } catch (IOException gone) {
      return null;
    }
  }
}
