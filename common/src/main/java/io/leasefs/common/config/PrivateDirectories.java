package io.leasefs.common.config;

import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** Local directories that other accounts of the host may not enter. */
public final class PrivateDirectories {
  private static final Set<PosixFilePermission> OWNER =
      PosixFilePermissions.fromString("rwx------");
  private static final Set<PosixFilePermission> OTHERS =
      Set.of(OTHERS_READ, OTHERS_WRITE, OTHERS_EXECUTE);

  private PrivateDirectories() {}

  /**
   * Creates the directory and its missing parents with mode 700. An existing one is not changed.
   */
  public static Path create(Path directory) throws IOException {
    return Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER));
  }

  /**
   * Takes all rights from the directory's group and from others. Only its owner can do that, so the
   * directory of another account may stay open to its group, through which this process uses it.
   *
   * @throws IOException if others have rights that cannot be taken away
   */
  public static void narrow(Path directory) throws IOException {
    Set<PosixFilePermission> found = Files.getPosixFilePermissions(directory);
    Set<PosixFilePermission> narrowed = EnumSet.copyOf(OWNER);
    narrowed.retainAll(found);
    try {
      if (!narrowed.equals(found)) {
        Files.setPosixFilePermissions(directory, narrowed);
      }
    } catch (FileSystemException e) {
      if (!Collections.disjoint(found, OTHERS)) {
        throw e;
      }
    }
  }
}
