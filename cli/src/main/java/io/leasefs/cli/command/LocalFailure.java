package io.leasefs.cli.command;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/** Converts a local I/O error into a one-line message with the matching exit code. */
public final class LocalFailure {
  private LocalFailure() {}

  /** Finds the file that is in place of a directory: the path itself or one of its ancestors. */
  private static String fileOf(String path) {
    Path at = Path.of(path).toAbsolutePath();
    while (at.getParent() != null && !Files.exists(at)) {
      at = at.getParent();
    }
    return Files.isDirectory(at) ? path : at.toString();
  }

  /** The messages say "local", to distinguish these files from the cluster's. */
  public static LeaseFsException of(IOException error) {
    if (error instanceof NoSuchFileException missing) {
      return new LeaseFsException(
          ErrorCode.NOT_FOUND, missing.getFile() + ": no such local file", "check the name", error);
    }
    if (error instanceof FileNotFoundException) {
      return new LeaseFsException(
          ErrorCode.NOT_FOUND,
          error.getMessage() + ": no such local file",
          "check the name",
          error);
    }
    if (error instanceof AccessDeniedException denied) {
      return new LeaseFsException(
          ErrorCode.PERMISSION,
          denied.getFile() + ": permission denied on the local file system",
          "check its owner and mode",
          error);
    }
    if (error instanceof FileAlreadyExistsException there) {
      return new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          there.getFile() + ": the local file exists already",
          "choose another name",
          error);
    }
    if (error instanceof FileSystemException file
        && (error instanceof NotDirectoryException || "Not a directory".equals(file.getReason()))) {
      return new LeaseFsException(
          ErrorCode.NOT_A_DIRECTORY,
          fileOf(file.getFile()) + ": is a local file, not a directory",
          "name a directory",
          error);
    }
    if (String.valueOf(error.getMessage()).endsWith("Is a directory")) {
      return new LeaseFsException(
          ErrorCode.IS_A_DIRECTORY,
          (error instanceof FileSystemException file ? file.getFile() : "the input")
              + ": is a local directory",
          "name a file",
          error);
    }
    String why =
        error instanceof FileSystemException file && file.getReason() != null
            ? file.getFile() + ": " + file.getReason()
            : String.valueOf(error.getMessage());
    return new LeaseFsException(ErrorCode.INTERNAL, "local I/O error: " + why, null, error);
  }
}
