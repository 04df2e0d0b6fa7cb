package io.leasefs.chunkserver.store.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Atomically replaces small files in a data directory. The server must be able to update them even
 * on a full disk, so a spare file reserves space and is deleted when that space is needed.
 *
 * <p>Blocks on the disk; one writer per file.
 */
public final class WholeFile {
  /** The file that reserves space. It contains only zeros. */
  static final String SPARE = "spare";

  private static final int SPARE_BYTES = 64 << 10;

  private WholeFile() {}

  /** Reads a text file, or as much of its start as the limit allows. */
  public static String readText(Disk disk, String name, int maxBytes) throws IOException {
    try (DiskFile file = disk.open(name, /* create= */ false)) {
      return UTF_8.decode(Journal.read(file, 0, (int) Math.min(file.size(), maxBytes))).toString();
    }
  }

  /**
   * Durably replaces a file.
   *
   * @throws DiskFullException if there is no space even after the spare file is deleted
   */
  public static void replace(Disk disk, String name, ByteBuffer content) throws IOException {
    try {
      replaceWithoutSpare(disk, name, content.duplicate());
    } catch (DiskFullException e) {
      if (!disk.exists(SPARE)) {
        throw e;
      }
      disk.delete(SPARE);
      replaceWithoutSpare(disk, name, content.duplicate());
    }
  }

  /** Durably replaces a file that the server can do without, so a full disk is an error. */
  public static void replaceWithoutSpare(Disk disk, String name, ByteBuffer content)
      throws IOException {
    String temporary = name + ChunkNames.NEW;
    disk.delete(temporary);
    try (DiskFile file = disk.open(temporary, /* create= */ true)) {
      file.write(content, 0);
      file.force();
    }
    disk.rename(temporary, name);
    disk.forceFolder("");
  }

  /** Creates the spare file if it is missing and the disk is not nearly full. */
  public static void keepSpare(Disk disk) throws IOException {
    if (disk.exists(SPARE) || disk.freeBytes() < DiskHealth.RESERVE_BYTES) {
      return;
    }
    try (DiskFile file = disk.open(SPARE, /* create= */ true)) {
      file.write(ByteBuffer.allocate(SPARE_BYTES), 0);
      file.force();
    } catch (IOException e) {
      disk.delete(SPARE);
      throw e;
    }
  }
}
