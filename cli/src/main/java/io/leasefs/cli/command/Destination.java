package io.leasefs.cli.command;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.HashSet;
import java.util.Set;

/** The last argument of put, get, cp or mv: a new name, or a directory that takes the sources. */
public final class Destination {
  private final String typed;
  private final boolean directory;
  private final Set<String> taken = new HashSet<>();

  /** Fails if there are several sources and the destination is not a directory. */
  public Destination(String typed, boolean directory, int sources) {
    this.typed = typed;
    this.directory = directory;
    if (sources > 1 && !directory) {
      throw new LeaseFsException(
          ErrorCode.NOT_A_DIRECTORY,
          typed + ": not a directory, and there are several sources",
          "create the directory first");
    }
  }

  /** The target of a source. Two sources never get the same one. */
  public String of(String sourceName, boolean sourceIsDirectory) {
    if (!directory) {
      if (typed.endsWith("/") && !sourceIsDirectory) {
        throw new LeaseFsException(
            ErrorCode.NOT_A_DIRECTORY,
            typed + ": not a directory",
            "create the directory first, or omit the trailing '/'");
      }
      return typed;
    }
    String target = typed.replaceFirst("/*$", "/") + sourceName;
    if (!taken.add(sourceName) && !sourceIsDirectory) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          target + ": two sources have this name",
          "give the second one another destination");
    }
    return target;
  }
}
