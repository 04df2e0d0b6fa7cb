package io.leasefs.cli.context;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.text.Printable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The user's file of known clusters: {@code ~/.config/leasefs/config.yaml}, or LEASEFS_CONFIG.
 *
 * @param path the file's location
 * @param current the name of the current context, if any
 * @param previous the name of the previous context, if any
 * @param contexts by name
 * @param settings defaults for global options, by name
 */
public record ContextFile(
    Path path,
    Optional<String> current,
    Optional<String> previous,
    Map<String, Context> contexts,
    Map<String, Setting> settings) {
  /** A value and its line in the file. */
  public record Setting(String text, int line) {}

  /**
   * One cluster.
   *
   * @param masters the masters' addresses
   * @param folder a mini-cluster's data directory; otherwise empty
   * @param cluster the cluster's id, if known; any other cluster at these addresses is refused
   * @param credentials as written in the file; relative paths start at its directory
   */
  public record Context(
      List<String> masters,
      String folder,
      Optional<String> cluster,
      Optional<Credentials> credentials) {}

  public ContextFile {
    contexts = Collections.unmodifiableMap(new TreeMap<>(contexts));
  }

  /** The file's location in this environment. */
  public static Path locate(Map<String, String> environment) {
    String given = environment.get("LEASEFS_CONFIG");
    if (given != null && !given.isEmpty()) {
      return given.startsWith("~/")
          ? Path.of(environment.getOrDefault("HOME", "."), given.substring(2))
          : Path.of(given);
    }
    String base = environment.get("XDG_CONFIG_HOME");
    Path directory =
        base != null && !base.isEmpty()
            ? Path.of(base)
            : Path.of(environment.getOrDefault("HOME", "."), ".config");
    return directory.resolve("leasefs").resolve("config.yaml");
  }

  /** Returns the name, or fails if a context cannot have it. */
  public static String checkName(String name) {
    if (name.isBlank() || !Printable.of(name).equals(name)) {
      throw invalid("not a context name: '" + name + "'", "use a name such as prod");
    }
    return name;
  }

  /** Reads the file. A missing file counts as empty, and an unreadable one is an error. */
  public static ContextFile read(Path path) {
    String text = ContextParser.readText(path);
    // Without a file, a short command need not load the parser's classes.
    return text.isEmpty()
        ? new ContextFile(path, Optional.empty(), Optional.empty(), Map.of(), Map.of())
        : new ContextParser(path, text).parse();
  }

  /** Returns a copy with a context added or replaced. */
  public ContextFile with(String name, Context context, boolean use) {
    Map<String, Context> changed = new TreeMap<>(contexts);
    changed.put(name, context);
    ContextFile more = new ContextFile(path, current, previous, changed, settings);
    return use ? more.using(name) : more;
  }

  /** The selected context, or else the only one. */
  public Optional<String> inUse() {
    return current
        .filter(contexts::containsKey)
        .or(() ->
            contexts.size() == 1
                ? Optional.of(contexts.keySet().iterator().next())
                : Optional.empty());
  }

  /** Returns a copy without a context. If it was the current one, the previous one is selected. */
  public ContextFile without(String name) {
    Map<String, Context> changed = new TreeMap<>(contexts);
    changed.remove(name);
    Optional<String> before = previous.filter(changed::containsKey);
    return current.filter(name::equals).isPresent()
        ? new ContextFile(path, before, Optional.empty(), changed, settings)
        : new ContextFile(path, current, before, changed, settings);
  }

  /** Returns a copy with another context selected. */
  public ContextFile using(String name) {
    require(name);
    Optional<String> before = current.filter(name::equals).isPresent() ? previous : current;
    return new ContextFile(path, Optional.of(name), before, contexts, settings);
  }

  /** Fails with NOT_FOUND unless a context has this name. */
  public void require(String name) {
    if (!contexts.containsKey(name)) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND,
          "no context named '" + name + "'",
          "see them with 'leasefs context ls'");
    }
  }

  /**
   * Applies a change to the present content of the file, atomically and under a lock that other
   * processes respect. Its comments, its mode and a symbolic link to it are kept.
   *
   * @param change is first tried on this copy, so that a refusal creates no files
   * @return the new content
   */
  public ContextFile update(UnaryOperator<ContextFile> change) throws IOException {
    var _ = change.apply(this);
    Path file = target();
    Files.createDirectories(Objects.requireNonNull(file.getParent()));
    // The file itself is replaced, so the lock needs another. One process can take it only once.
    synchronized (ContextFile.class) {
      try (FileChannel lock =
          FileChannel.open(lockOf(file), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        var _ = lock.lock();
        ContextFile changed = change.apply(read(path));
        changed.replace(file);
        return changed;
      }
    }
  }

  /** The empty file that {@link #update} leaves beside this one. */
  public static Path lockOf(Path file) {
    return file.resolveSibling("." + file.getFileName() + ".lock");
  }

  private Path target() throws IOException {
    Path file = path.toAbsolutePath();
    while (Files.isSymbolicLink(file)) { // A loop has already failed the read.
      file = file.resolveSibling(Files.readSymbolicLink(file));
    }
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw invalid(
          path + ": is not a regular file, so contexts cannot be saved",
          "set LEASEFS_CONFIG to a file");
    }
    return file;
  }

  private void replace(Path file) throws IOException {
    String text = ContextEditor.edit(ContextParser.readText(path), this);
    Path fresh = file.resolveSibling(file.getFileName() + "." + ProcessHandle.current().pid());
    try {
      Files.writeString(fresh, text);
      if (Files.exists(file)) {
        Files.setPosixFilePermissions(fresh, Files.getPosixFilePermissions(file));
      }
      Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(fresh);
    }
  }
}
