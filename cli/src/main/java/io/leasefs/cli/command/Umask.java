package io.leasefs.cli.command;

import com.google.common.base.Suppliers;
import io.leasefs.client.CreateOptions;
import io.leasefs.common.model.FileMode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;

/** The umask of this process, which limits the modes of what commands create. */
public final class Umask {
  private static final String FIELD = "Umask:";
  private static final int PRIVATE = 0077;
  private static final Supplier<Integer> OF_PROCESS = Suppliers.memoize(Umask::read);

  private Umask() {}

  public static int ofProcess() {
    return OF_PROCESS.get();
  }

  /** The options of a file that is no copy. */
  public static CreateOptions newFile() {
    return CreateOptions.DEFAULT.withMode(limit(0666));
  }

  /** The creation mode of a directory that is no copy. */
  public static int newDirectory() {
    return limit(0777);
  }

  /** A local umask of 002 is meant for a group of one, which a group in the cluster is not. */
  private static int limit(int mode) {
    return FileMode.withUmask(mode, ofProcess() | FileMode.DEFAULT_UMASK);
  }

  /** Only Linux shows the umask without changing it. */
  private static int read() {
    try {
      for (String line :
          Files.readAllLines(Path.of("/proc/self/status"), StandardCharsets.ISO_8859_1)) {
        if (line.startsWith(FIELD)) {
          return Integer.parseInt(line.substring(FIELD.length()).strip(), 8);
        }
      }
    } catch (IOException _) {
      // Ask the C library instead.
    }
    int umask = (int) NativeCalls.call("umask", PRIVATE) & 0777;
    long _ = NativeCalls.call("umask", umask);
    return umask;
  }
}
