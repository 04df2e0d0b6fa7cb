package io.leasefs.cli;

import com.google.common.base.Utf8;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Tells a typed U+FFFD from the one to which the JVM decodes bytes that are not UTF-8. */
public final class ProcessArguments {
  /** An unpaired surrogate, which no path accepts. */
  private static final char UNDECODED = '\uDCFF';

  private ProcessArguments() {}

  /** Marks the bytes that could not be decoded, so that two different names cannot collide. */
  public static String[] markUndecoded(String[] arguments) {
    if (Arrays.stream(arguments).noneMatch(word -> word.indexOf('\uFFFD') >= 0) || areUtf8()) {
      return arguments;
    }
    return Arrays.stream(arguments)
        .map(word -> word.replace('\uFFFD', UNDECODED))
        .toArray(String[]::new);
  }

  private static boolean areUtf8() {
    try {
      return Utf8.isWellFormed(Files.readAllBytes(Path.of("/proc/self/cmdline")));
    } catch (IOException notLinux) {
      return false;
    }
  }
}
