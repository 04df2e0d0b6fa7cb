package io.leasefs.cli.transfer;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.common.base.Suppliers;
import com.google.common.base.Utf8;
import com.google.common.collect.Iterators;
import com.google.common.collect.Maps;
import io.leasefs.cli.command.LocalFailure;
import io.leasefs.cli.command.NativeCalls;
import io.leasefs.cli.transfer.EntryAttributes.Owner;
import io.leasefs.client.nio.Modes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.NameOrder;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.model.Xattrs;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The local side of a copy. It never writes through a symbolic link that it finds in a tree. */
final class LocalTree implements FileTree<Path> {
  /** Checks a downloaded file before it gets its name. */
  interface Verifier {
    Verifier NONE = (_, _) -> {};

    void verify(TreeEntry<?> source, Path written) throws IOException;
  }

  private interface Content {
    /** Creates the entry and returns its length. */
    long writeTo(Path partial) throws IOException;
  }

  private static final int OWNER_ALL = 0700;
  private static final int OWNER_READ_WRITE = 0600;
  private static final int TYPE_BITS = 0170000;
  private static final String STAT =
      "unix:mode,uid,gid,nlink,rdev,size,lastModifiedTime,fileKey,isDirectory,isSymbolicLink";
  private static final Supplier<Caller> CALLER = Suppliers.memoize(AccountTable::caller);

  /** File systems round times to these steps: exFAT to 10 ms, HFS+ and ext3 to 1 s, FAT to 2 s. */
  private static final List<Long> TIME_STEPS_MILLIS = List.of(1L, 10L, 1_000L, 2_000L);

  private final LinkPolicy links;
  private final boolean replace;
  private final Verifier verifier;
  private final AttributeFailures attributeFailures;

  /** Whether an entry fails if the cluster cannot hold its ACL or its extended attributes. */
  private final boolean archives;

  LocalTree(
      LinkPolicy links,
      boolean replace,
      Verifier verifier,
      AttributePolicy.Kept kept,
      AttributeFailures attributeFailures) {
    this.archives = kept == AttributePolicy.Kept.EVERYTHING;
    this.attributeFailures = attributeFailures;
    this.links = links;
    this.replace = replace;
    this.verifier = verifier;
  }

  /** Like {@link #find}, for a path that must exist. */
  TreeEntry<Path> stat(Path path) throws IOException {
    return entry(path, String.valueOf(path.getFileName()));
  }

  @Override
  public Optional<TreeEntry<Path>> replaced(Path path) throws IOException {
    return replace && Files.isRegularFile(path, NOFOLLOW_LINKS)
        ? Optional.of(stat(path))
        : Optional.empty();
  }

  @Override
  public Caller caller() {
    return CALLER.get();
  }

  @Override
  public Owner ownerOfNew(Path path) throws IOException {
    Path directory = path.toAbsolutePath().getParent();
    while (directory != null && !Files.exists(directory)) {
      directory = directory.getParent();
    }
    String group = caller().group();
    if (directory != null && (number(directory, "mode") & FileMode.SETGID) != 0) {
      group = AccountTable.GROUPS.nameOf(number(directory, "gid"));
    }
    return new Owner(caller().user(), group);
  }

  private static int number(Path path, String attribute) throws IOException {
    return (Integer) Files.getAttribute(path, "unix:" + attribute);
  }

  @Override
  public boolean knows(AclEntry.Kind kind, String name) {
    return AccountTable.of(kind).idOf(name).isPresent();
  }

  @Override
  public Optional<TreeEntry<Path>> find(Path path) throws IOException {
    if (Files.isSymbolicLink(path)) {
      checkResolves(path);
      return Optional.of(stat(path.toRealPath()));
    }
    return Files.exists(path) ? Optional.of(stat(path)) : Optional.empty();
  }

  @Override
  public Path child(Path directory, String name) {
    return directory.resolve(name);
  }

  /** Only the names are held in memory; attributes are read as the entries are taken. */
  @Override
  public Iterator<TreeEntry<Path>> list(Path directory) throws IOException {
    record Name(Path local, String stored) {}
    List<Name> names = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path path : entries) {
        Path name = Objects.requireNonNull(path.getFileName());
        boolean translated = links == LinkPolicy.TRANSLATE && Files.isSymbolicLink(path);
        names.add(new Name(name, translated ? name + LinkPolicy.SUFFIX : name.toString()));
      }
    } catch (DirectoryIteratorException e) {
      throw Objects.requireNonNull(e.getCause());
    }
    names.sort(Comparator.comparing(Name::stored, NameOrder::compare));
    return Iterators.transform(
        names.iterator(), name -> inspect(directory.resolve(name.local()), name.stored()));
  }

  private TreeEntry<Path> inspect(Path path, String name) {
    try {
      checkUtf8(Objects.requireNonNullElse(path.getFileName(), path), path, "name");
      TreeEntry<Path> entry = entry(path, name, NOFOLLOW_LINKS);
      if (links == LinkPolicy.FOLLOW && entry.isLink()) {
        return follow(path);
      }
      if (standsForLink(name) && Files.isRegularFile(path, NOFOLLOW_LINKS)) {
        throw refusal(path, "this name is reserved for stored links", "copy it without --links");
      }
      return entry;
    } catch (IOException e) {
      return TreeEntry.unsupported(path, name, LocalFailure.of(e));
    } catch (LeaseFsException e) {
      return TreeEntry.unsupported(path, name, e);
    }
  }

  private TreeEntry<Path> follow(Path link) throws IOException {
    checkResolves(link);
    TreeEntry<Path> entry = stat(link);
    for (Path above = link.getParent();
        entry.isDirectory() && above != null;
        above = above.getParent()) {
      if (Files.isSameFile(above, link)) {
        throw refusal(link, "symbolic link loop", "store the link itself: omit --follow-links");
      }
    }
    return entry;
  }

  /** What a link leads to counts as a file of its own, and never as a hard link. */
  private TreeEntry<Path> entry(Path path, String name, LinkOption... options) throws IOException {
    Map<String, Object> stat = Files.readAttributes(path, STAT, options);
    Function<String, Object> field = key -> Objects.requireNonNull(stat.get(key));
    int mode = (Integer) field.apply("mode");
    boolean directory = (Boolean) field.apply("isDirectory");
    boolean symbolic = (Boolean) field.apply("isSymbolicLink");
    boolean link = symbolic && links != LinkPolicy.TRANSLATE;
    SpecialFile special = SpecialFile.of(mode & TYPE_BITS, (Long) field.apply("rdev")).orElse(null);
    TreeEntry.Kind kind = directory ? TreeEntry.Kind.DIRECTORY : TreeEntry.Kind.FILE;
    Owner owner =
        new Owner(
            AccountTable.USERS.nameOf((Integer) field.apply("uid")),
            AccountTable.GROUPS.nameOf((Integer) field.apply("gid")));
    boolean hasOtherNames =
        options.length > 0 && !directory && link == symbolic && (Integer) field.apply("nlink") > 1;
    return new TreeEntry<>(
        path,
        name,
        link ? TreeEntry.Kind.LINK : special == null ? kind : TreeEntry.Kind.SPECIAL,
        link || special != null ? 0 : (Long) field.apply("size"),
        ((FileTime) field.apply("lastModifiedTime")).toMillis(),
        attributes(path, mode & ~TYPE_BITS, owner, LocalXattrs.read(path, options)),
        link && links == LinkPolicy.KEEP ? readLink(path) : "",
        special,
        null,
        hasOtherNames ? stat.get("fileKey") : null,
        null);
  }

  /** What is too large for the cluster is summarized, which is enough to report its loss. */
  private EntryAttributes attributes(Path path, int mode, Owner owner, Map<String, byte[]> all) {
    Map<String, byte[]> copied = Maps.filterKeys(all, EntryAttributes::isCopied);
    try {
      Xattrs xattrs = Xattrs.copyOf(copied).approving(_ -> true);
      return EntryAttributes.exactly(mode, LocalAcls.of(all), owner, xattrs);
    } catch (LeaseFsException tooLarge) {
      if (archives) {
        throw tooLarge.saying(path + ": " + tooLarge.getMessage());
      }
      Xattrs some =
          copied.isEmpty()
              ? Xattrs.NONE
              : Xattrs.NONE.with(copied.keySet().iterator().next(), new byte[0]);
      return EntryAttributes.exactly(mode, LocalAcls.summaryOf(all), owner, some);
    }
  }

  boolean standsForLink(String name) {
    return links == LinkPolicy.TRANSLATE && name.endsWith(LinkPolicy.SUFFIX);
  }

  @Override
  public InputStream open(TreeEntry<Path> file) throws IOException {
    if (!standsForLink(file.name())) {
      return new SparseInput(UnchangedInput.open(file.path()), new LocalHoles(file.path()));
    }
    return new ByteArrayInputStream(readLink(file.path()).getBytes(UTF_8));
  }

  private static String readLink(Path link) throws IOException {
    Path target = Files.readSymbolicLink(link);
    checkUtf8(target, link, "link target");
    return target.toString();
  }

  @Override
  public CompletableFuture<Long> write(
      Path path, TreeEntry<?> source, InputStream in, LongConsumer progress) throws IOException {
    SpecialFile special = source.special();
    if (special != null) {
      Content node =
          partial -> {
            NativeCalls.onPath(
                "mknod", partial, special.type() | OWNER_READ_WRITE, special.device());
            return 0;
          };
      return CompletableFuture.completedFuture(create(path, source, node));
    }
    return CompletableFuture.completedFuture(
        standsForLink(source.name())
            ? create(withoutSuffix(path), source, partial -> writeLink(partial, source, in))
            : create(path, source, partial -> writeFile(partial, source, in, progress)));
  }

  @Override
  public void link(Path path, TreeEntry<?> source) throws IOException {
    long _ =
        create(
            path,
            source,
            partial -> {
              Files.createSymbolicLink(partial, Path.of(source.linkTarget()));
              return 0;
            });
  }

  @Override
  public boolean hardLink(Path path, Path existing, TreeEntry<?> source) throws IOException {
    if (standsForLink(source.name())) {
      return false;
    }
    checkWritable(path, source);
    Path partial = partialFor(path);
    try {
      Files.createLink(partial, existing);
    } catch (FileSystemException unsupported) {
      return false;
    }
    try {
      publish(partial, path);
      return true;
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private static Path partialFor(Path target) {
    return target.resolveSibling(
        ".leasefs-get-" + Long.toHexString(ThreadLocalRandom.current().nextLong()) + ".part");
  }

  /** Creates an entry under a temporary name, and then gives it its own. */
  private long create(Path target, TreeEntry<?> source, Content content) throws IOException {
    checkWritable(target, source);
    Path partial = partialFor(target);
    try {
      long length = content.writeTo(partial);
      attributesOf(entry(partial, "", NOFOLLOW_LINKS), target).copyFrom(source);
      publish(partial, target);
      return length;
    } catch (IOException e) {
      LeaseFsException failure = LocalFailure.of(e);
      throw failure.saying(
          String.valueOf(failure.getMessage()).replace(partial.toString(), target.toString()));
    } finally {
      if (Files.exists(partial, NOFOLLOW_LINKS)) {
        Files.delete(partial);
      }
    }
  }

  private static Path withoutSuffix(Path path) {
    String name = String.valueOf(path.getFileName());
    return name.endsWith(LinkPolicy.SUFFIX)
        ? path.resolveSibling(name.substring(0, name.length() - LinkPolicy.SUFFIX.length()))
        : path;
  }

  private void checkWritable(Path target, TreeEntry<?> source) throws IOException {
    if (!Files.exists(target, NOFOLLOW_LINKS)) {
      return;
    }
    BasicFileAttributes existing =
        Files.readAttributes(target, BasicFileAttributes.class, NOFOLLOW_LINKS);
    if (existing.isDirectory()) {
      throw new LeaseFsException(ErrorCode.IS_A_DIRECTORY, target + ": is a local directory");
    }
    if (existing.isOther() && source.special() == null) {
      throw special(target);
    }
    if (!replace) {
      throw exists(target);
    }
  }

  private static LeaseFsException exists(Path target) {
    return LocalFailure.of(new FileAlreadyExistsException(target.toString()))
        .hinting("choose another name, or replace it with -f");
  }

  private long writeFile(Path partial, TreeEntry<?> source, InputStream in, LongConsumer progress)
      throws IOException {
    long length;
    try (FileChannel out =
        FileChannel.open(
            partial,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            initialMode(source, OWNER_READ_WRITE))) {
      length =
          Contents.copy(
              in,
              Channels.newOutputStream(out),
              zeros -> out.position(out.position() + zeros),
              progress);
      if (out.size() < length) {
        try (RandomAccessFile file = new RandomAccessFile(partial.toFile(), "rw")) {
          file.setLength(length);
        }
      }
    }
    verifier.verify(source, partial);
    return length;
  }

  private static long writeLink(Path partial, TreeEntry<?> source, InputStream in)
      throws IOException {
    byte[] bytes = in.readNBytes(FilePath.MAX_PATH_BYTES);
    String target = new String(bytes, UTF_8);
    if (bytes.length == 0
        || bytes.length == FilePath.MAX_PATH_BYTES
        || target.contains("\0")
        || !Utf8.isWellFormed(bytes)) {
      throw invalid(source.path() + ": does not hold a link target", "copy it without --links");
    }
    Files.createSymbolicLink(partial, Path.of(target));
    return bytes.length;
  }

  private void publish(Path partial, Path target) throws IOException {
    if (replace) {
      Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
      return;
    }
    try {
      Files.createLink(target, partial); // Unlike a rename, this fails if the name is taken.
    } catch (FileAlreadyExistsException e) {
      throw exists(target);
    } catch (FileSystemException e) {
      Files.move(partial, target); // The file system has no hard links.
    }
  }

  @Override
  public TreeEntry<Path> createDirectory(Path path, TreeEntry<?> source) throws IOException {
    Path parent = path.getParent();
    if (parent != null && !Files.exists(parent)) {
      Files.createDirectories(parent);
    }
    Files.createDirectory(path, initialMode(source, OWNER_ALL));
    return stat(path);
  }

  @Override
  public void allowWrites(TreeEntry<Path> directory) throws IOException {
    if ((directory.mode() & OWNER_ALL) != OWNER_ALL) {
      attributesOf(directory, directory.path()).setMode(directory.mode() | OWNER_ALL);
    }
  }

  @Override
  public boolean hasAttributes(TreeEntry<Path> entry, TreeEntry<?> source) {
    return standsForLink(entry.name())
        ? source.attributes().appliedTo(entry).knownOwner().equals(entry.attributes().knownOwner())
        : FileTree.super.hasAttributes(entry, source);
  }

  @Override
  public void setAttributes(TreeEntry<Path> copy, TreeEntry<?> source) throws IOException {
    attributesOf(copy, copy.path()).copyFrom(source);
  }

  private LocalAttributes attributesOf(TreeEntry<Path> entry, Path finalName) {
    return new LocalAttributes(entry, reason -> attributeFailures.report(finalName, reason));
  }

  /** The kernel applies the umask or a default ACL. An exact copy begins as a private entry. */
  private static FileAttribute<?> initialMode(TreeEntry<?> source, int ofOwner) {
    int mode = ofOwner | (source.attributes().inherits() ? source.mode() : 0);
    return PosixFilePermissions.asFileAttribute(Modes.permissions(mode));
  }

  @Override
  public boolean hasTime(TreeEntry<Path> entry, long millis) {
    long stored = entry.modifiedMillis();
    return TIME_STEPS_MILLIS.stream()
        .anyMatch(step -> stored % step == 0 && Math.abs(millis - stored) < step);
  }

  @Override
  public int checksum(TreeEntry<Path> file) throws IOException {
    try (InputStream in = open(file)) {
      return Contents.checksum(in);
    }
  }

  @Override
  public void delete(Path path) throws IOException {
    if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
        allowWrites(stat(path));
        for (Path entry : entries) {
          delete(entry);
        }
      } catch (DirectoryIteratorException e) {
        throw Objects.requireNonNull(e.getCause());
      }
    }
    Files.delete(path);
  }

  private static void checkResolves(Path link) {
    if (!Files.exists(link)) {
      throw refusal(link, "is a broken symbolic link", null);
    }
  }

  /** Invalid bytes decode to U+FFFD, which then encodes to other bytes. Paths compare bytes. */
  private static void checkUtf8(Path text, Path path, String what) {
    if (text.toString().contains("\uFFFD") && !Path.of(text.toString()).equals(text)) {
      throw refusal(path, "the " + what + " is not UTF-8", "rename it");
    }
  }

  private static LeaseFsException special(Path path) {
    return refusal(path, "is a pipe, socket or device", null);
  }

  private static LeaseFsException refusal(Path path, String why, @Nullable String hint) {
    return invalid(path + ": " + why, hint);
  }
}
