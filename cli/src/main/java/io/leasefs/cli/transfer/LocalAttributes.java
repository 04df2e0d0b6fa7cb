package io.leasefs.cli.transfer;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.leasefs.cli.command.NativeCalls;
import io.leasefs.cli.transfer.EntryAttributes.Owner;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Xattrs;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Sets the attributes of one local entry. Some file systems lack some of them, and only the owner
 * may set most.
 *
 * @param refusals receives the reason for each that could not be set
 */
record LocalAttributes(TreeEntry<Path> entry, Consumer<String> refusals) {
  private static final int OWNER_WRITE = 0200;

  private interface Change {
    void make() throws IOException;
  }

  /** A change of owner removes privileges, and the mode may deny the access that the rest needs. */
  void copyFrom(TreeEntry<?> source) throws IOException {
    EntryAttributes present = entry.attributes();
    EntryAttributes wanted = source.attributes().appliedTo(entry);
    int mode = wanted.mode();
    boolean otherOwner = !wanted.knownOwner().equals(present.knownOwner());
    if (otherOwner && !attempt(() -> setOwner(wanted.knownOwner()))) {
      mode &= ~EntryAttributes.SET_ID;
    }
    boolean _ = attempt(() -> setTime(source.modifiedMillis()));
    // With --links, a local link is listed as a file.
    if (Files.isSymbolicLink(entry.path())) {
      return;
    }
    if (!wanted.xattrsOrNone().equals(present.xattrsOrNone())
        || (otherOwner && !wanted.xattrsOrNone().isEmpty())) {
      setMode(present.mode() | OWNER_WRITE);
      boolean _ = attempt(() -> setXattrs(wanted.xattrsOrNone()));
    }
    Acl acl = wanted.acl();
    if (!attempt(() -> LocalAcls.change(entry.path(), present.acl(), acl))) {
      mode &= acl.narrow(mode);
    }
    setMode(mode);
  }

  /**
   * Java opens an entry to avoid following a link, which needs read access and blocks on a pipe.
   */
  void setMode(int mode) throws IOException {
    Path path = entry.path();
    boolean _ =
        (entry.special() == null && Files.isReadable(path))
            ? attempt(() -> Files.setAttribute(path, "unix:mode", mode, NOFOLLOW_LINKS))
            : attempt(() -> Files.setAttribute(path, "unix:mode", mode));
  }

  private void setOwner(Owner owner) throws IOException {
    NativeCalls.onPath(
        "lchown",
        entry.path(),
        AccountTable.USERS.idOf(owner.user()).orElseThrow(),
        AccountTable.GROUPS.idOf(owner.group()).orElseThrow());
  }

  private void setTime(long millis) throws IOException {
    if (entry.special() == null) {
      Objects.requireNonNull(
              Files.getFileAttributeView(
                  entry.path(), BasicFileAttributeView.class, NOFOLLOW_LINKS))
          .setTimes(FileTime.fromMillis(millis), null, null);
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      long seconds = Math.floorDiv(millis, 1000);
      long micros = Math.floorMod(millis, 1000) * 1000L;
      long times = arena.allocateFrom(JAVA_LONG, seconds, micros, seconds, micros).address();
      NativeCalls.onPath("lutimes", entry.path(), times);
    }
  }

  private void setXattrs(Xattrs wanted) throws IOException {
    var present = LocalXattrs.read(entry.path(), NOFOLLOW_LINKS);
    for (String name : present.keySet()) {
      if (EntryAttributes.isCopied(name) && !wanted.names().contains(name)) {
        LocalXattrs.remove(entry.path(), name);
      }
    }
    for (String name : wanted.names()) {
      byte[] value = wanted.get(name).orElseThrow();
      if (!Arrays.equals(value, present.get(name))) {
        LocalXattrs.set(entry.path(), name, value);
      }
    }
  }

  private boolean attempt(Change change) throws IOException {
    try {
      change.make();
      return true;
    } catch (NoSuchFileException gone) {
      throw gone;
    } catch (FileSystemException refused) {
      refusals.accept(Objects.requireNonNullElse(refused.getReason(), "permission denied"));
      return false;
    }
  }
}
