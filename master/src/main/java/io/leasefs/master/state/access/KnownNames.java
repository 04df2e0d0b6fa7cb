package io.leasefs.master.state.access;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.InodeLookup;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides which names the reply to one request may have. A request by id, or through a hard link,
 * leads to a path that the caller has not given, and ids can be guessed. The reply then starts that
 * path with the id of the last entry whose name the caller could not find out otherwise.
 *
 * <p>It must not be kept beyond a read of the state.
 */
public final class KnownNames {
  /** A path sorts after its ancestors. */
  private static final Comparator<String> LONGER_FIRST = Comparator.reverseOrder();

  private final FileAccess access;
  private final InodeLookup lookup;
  private final List<FilePath> requested;
  private final boolean opened;

  /** The paths of what the request refers to, and what to say instead. Computed on demand. */
  private @Nullable Map<String, String> replacements;

  /**
   * @param opened whether the request is about a file that the caller has opened, so that a name
   *     which the caller can reach counts as known
   */
  KnownNames(FileAccess access, List<FilePath> requested, boolean opened) {
    this.access = access;
    this.lookup = access.core.lookup;
    this.requested = requested;
    this.opened = opened && requested.stream().noneMatch(path -> linkedFile(path).isPresent());
  }

  /** A file with hard links gets the name by which it was asked for, if its own is unknown. */
  public FileStatus shown(FileStatus status) {
    FilePath shown = shown(status.path());
    if (shown.equals(status.path())) {
      return status;
    }
    return status.withPath(
        requested.stream()
            .filter(path -> linkedFile(path).filter(it -> it.id == status.id().value()).isPresent())
            .findFirst()
            .orElse(isVisible(status.id()) ? shown : FilePath.ofId(status.id())));
  }

  public FilePath shown(FilePath path) {
    if (path.anchor().isPresent() || isRequested(path)) {
      return path;
    }
    String text = path.text();
    Inode unknown = null;
    int rest = 0;
    int end = 0;
    boolean reachable = true;
    Inode at = lookup.root();
    for (String name : path.names()) {
      if (!(at instanceof Inode.Directory directory)) {
        break;
      }
      at = directory.children.get(Names.bytes(name));
      end += 1 + name.length();
      reachable &= access.permits(directory, FileMode.EXECUTE);
      if (!reachable || !mayKnow(directory, at, text, end)) {
        unknown = at == null ? directory : at.named();
        rest = at == null ? text.length() : end;
      }
    }
    if (unknown == null) {
      return path;
    }
    FilePath byId = FilePath.ofId(new FileId(unknown.id));
    String shown = byId.text() + text.substring(rest);
    return Names.bytes(shown).length > FilePath.MAX_PATH_BYTES ? byId : new FilePath(shown);
  }

  /**
   * Replaces the unknown paths in the message of a failure.
   *
   * @param subject the path that the failure is about, or empty
   */
  public String shown(String message, String subject) {
    String shown = message;
    for (Map.Entry<String, String> one : replacements().entrySet()) {
      shown = replace(shown, one.getKey(), one.getValue());
    }
    return subject.startsWith("/")
        ? replace(shown, subject, shown(new FilePath(subject)).text())
        : shown;
  }

  private boolean mayKnow(Inode.Directory directory, @Nullable Inode entry, String path, int end) {
    return opened
        || access.permits(directory, FileMode.READ)
        || (entry != null && access.owns(entry))
        || isRequested(new FilePath(path.substring(0, end)));
  }

  private boolean isRequested(FilePath path) {
    return requested.stream().anyMatch(one -> one.isWithin(path));
  }

  /** Beside its subject, a message may name what was asked for, or the parent of that. */
  private Map<String, String> replacements() {
    if (replacements == null) {
      replacements = new TreeMap<>(LONGER_FIRST);
      for (FilePath one : requested) {
        Optional<Inode> target = linkedFile(one).or(() -> one.anchor().map(lookup::find));
        FilePath own = target.map(lookup::pathOf).orElse(FilePath.ROOT);
        FilePath path = own;
        for (int i = 0; i < 2 && !shown(path).equals(path); i++) {
          boolean isLink = one.anchor().isEmpty() && path.equals(own);
          replacements.put(path.text(), (isLink ? one : shown(path)).text());
          path = path.parent();
        }
      }
    }
    return replacements;
  }

  private Optional<Inode> linkedFile(FilePath path) {
    Optional<Inode> found =
        path.anchor().isPresent()
            ? path.anchor().map(lookup::find)
            : Tolerated.get(
                () -> lookup.require(path), ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY);
    return found.filter(access.core.tree.links::hasSeveralNames);
  }

  private boolean isVisible(FileId id) {
    Inode inode = lookup.find(id);
    return inode != null && lookup.isVisible(inode);
  }

  private static String replace(String message, String path, String shown) {
    return path.equals(shown) || !message.contains(path)
        ? message
        : Pattern.compile("(?<![^ (])" + Pattern.quote(path) + "(?![^/:;, )])")
            .matcher(message)
            .replaceAll(Matcher.quoteReplacement(shown));
  }
}
