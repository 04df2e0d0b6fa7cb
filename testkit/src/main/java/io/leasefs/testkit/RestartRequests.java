package io.leasefs.testkit;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Lets another process ask a mini-cluster's process to restart a server. The request is the file
 * {@code restart/NAME} in the cluster's directory. The reply is {@code restart/NAME.done}, which
 * holds the error message or is empty. Each side must use a single thread.
 */
public final class RestartRequests {
  private static final String DONE = ".done";

  private final Path directory;

  public RestartRequests(Path clusterFolder) {
    this.directory = clusterFolder.resolve("restart");
  }

  /** Requests a server's restart. Its name must be a valid file name. */
  public void ask(String server) throws IOException {
    Files.createDirectories(directory);
    Files.deleteIfExists(directory.resolve(server + DONE));
    Files.writeString(directory.resolve(server), "");
  }

  /** Cancels a request. Returns false if it is already in progress or answered. */
  public boolean cancel(String server) throws IOException {
    return Files.deleteIfExists(directory.resolve(server));
  }

  /**
   * Consumes the reply, if there is one yet: an empty string on success, else the error message.
   */
  public Optional<String> answer(String server) throws IOException {
    Path done = directory.resolve(server + DONE);
    try {
      String answer = Files.readString(done);
      Files.delete(done);
      return Optional.of(answer);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Takes the next request. */
  public Optional<String> take() throws IOException {
    TreeSet<String> names = new TreeSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      files.forEach(file -> names.add(file.getFileName().toString()));
    } catch (NoSuchFileException e) {
      return Optional.empty(); // no request was ever made
    }
    for (String server : names) {
      if (!server.contains(".") && cancel(server)) {
        return Optional.of(server);
      }
    }
    return Optional.empty();
  }

  /** Replies to the request that was taken. {@code why} is empty on success. */
  public void answer(String server, String why) throws IOException {
    Path fresh = directory.resolve(server + DONE + ".new");
    Files.writeString(fresh, why);
    Files.move(fresh, directory.resolve(server + DONE), StandardCopyOption.ATOMIC_MOVE);
  }
}
