package io.leasefs.client.nio;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileHandle;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Opens streams and channels, creating or truncating the file as the options say. */
final class FileOpener {
  private static final int OWNER_WRITE = 0200;

  /** How far a file has come before it is opened for writing. */
  private enum Stage {
    EXISTING,
    CREATED,
    CREATED_AND_OPEN
  }

  /** A file that is ready to be opened. */
  private record Prepared(FileHandle handle, Stage stage) {}

  private final ClusterPath path;
  private final LeaseFs client;
  private final OpenFlags flags;

  private FileOpener(ClusterPath path, Collection<? extends OpenOption> options) {
    this.flags = OpenFlags.of(options);
    this.path = path;
    this.client = path.client();
  }

  static InputStream inputStream(ClusterPath path, OpenOption... options) throws IOException {
    FileOpener opener = new FileOpener(path, List.of(options));
    if (opener.flags.write()) {
      throw new UnsupportedOperationException("an input stream cannot have WRITE or APPEND");
    }
    return Failures.call(path, opener::openInputStream);
  }

  static OutputStream outputStream(ClusterPath path, OpenOption... options) throws IOException {
    List<OpenOption> all =
        new ArrayList<>(
            options.length == 0 ? List.of(CREATE, TRUNCATE_EXISTING) : List.of(options));
    checkArgument(!all.contains(READ), "an output stream cannot have READ");
    all.add(WRITE);
    return Failures.call(path, new FileOpener(path, all)::openOutputStream);
  }

  static FileChannel channel(
      ClusterPath path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    FileOpener opener = new FileOpener(path, options);
    int mode = Modes.initial(opener.defaultMode(), attributes);
    return Failures.call(path, () -> opener.openChannel(mode));
  }

  private int defaultMode() {
    return path.getFileSystem().newFiles().creationMode();
  }

  private InputStream openInputStream() throws IOException {
    return flags.deleteOnClose()
        ? Channels.newInputStream(openChannel(defaultMode()))
        : openForReading(client::newInputStream);
  }

  /** Looks for a link only after a refusal, so that opening a regular file takes one request. */
  private <T> T openForReading(Lookup.PathCall<T> open) throws IOException {
    try {
      return Lookup.withoutFollowing(path, open);
    } catch (FileSystemException failure) {
      if (!flags.followLinks() || !Failures.hasReason(failure, ErrorReason.IS_A_SYMLINK)) {
        throw failure;
      }
      return open.call(Lookup.followingLink(path).path().text());
    }
  }

  private OutputStream openOutputStream() throws IOException {
    if (flags.sync() || flags.deleteOnClose()) {
      return Channels.newOutputStream(openChannel(defaultMode()));
    }
    FileHandle handle = openForWriting(prepare(defaultMode(), !flags.append()));
    return path.getFileSystem().register(new HandleStream(path, handle, flags.append()));
  }

  private FileChannel openChannel(int mode) throws IOException {
    if (!flags.write()) {
      return channelOf(openReadOnly());
    }
    return channelOf(openForWriting(prepare(mode, false)));
  }

  /** As on Linux, a directory can be opened, so that programs can force it after a rename. */
  private FileHandle openReadOnly() throws IOException {
    FileReader first;
    try {
      first = openForReading(client::open);
    } catch (FileSystemException failure) {
      if (!Failures.hasCode(failure, ErrorCode.IS_A_DIRECTORY)) {
        throw failure;
      }
      FileStatus directory = Lookup.existing(path, flags.followLinks());
      if (!directory.isDirectory()) {
        throw failure;
      }
      client.checkAccess(directory.path().text(), FileMode.READ);
      return client.handles().open(directory);
    }
    FileHandle handle = client.handles().open(first.status());
    handle.readWith(first, () -> reopen(first.status()));
    return handle;
  }

  /** Each write of this client needs a new reader, and one by id may do without the master. */
  private FileReader reopen(FileStatus file) {
    return client.handles().pendingWrites(file.id()).isPresent()
        ? client.open(file.id(), file.path())
        : client.open(stablePath(file));
  }

  /** As on Linux, opening with truncation sets the time even if the file was empty. */
  private void touch(FileStatus file) {
    Optional<Long> now = Optional.of(System.currentTimeMillis());
    client.setAttributes(
        stablePath(file), new MasterApi.Attributes(Optional.empty(), Optional.empty(), now));
  }

  private FileHandle openForWriting(Prepared file) throws IOException {
    FileHandle handle = file.handle();
    try {
      if (file.stage() != Stage.CREATED_AND_OPEN) {
        handle.keepOpen(flags.append());
        InternalAccess.beforeWrites(client, handle, handle.status());
      }
      if (flags.truncate() && file.stage() == Stage.EXISTING) {
        handle.truncate(0);
        if (handle.status().lengthBytes() == 0) {
          touch(handle.status());
        }
      }
      return handle;
    } catch (LeaseFsException failure) {
      throw Failures.closeAfter(
          Failures.translate(failure, path, null), () -> Failures.run(path, handle::close));
    }
  }

  private FileChannel channelOf(FileHandle handle) {
    return path.getFileSystem()
        .register(new ClusterFileChannel(path, stablePath(handle.status()), flags, handle));
  }

  /** Returns a path that follows the file when it is renamed. */
  private static String stablePath(FileStatus file) {
    return FilePath.ofId(file.id()).text();
  }

  /**
   * @param streams whether a new file will be written in order from its start
   */
  private Prepared prepare(int mode, boolean streams) throws IOException {
    if (flags.createNew()) {
      return Lookup.withoutFollowing(path, text -> create(text, mode, streams));
    }
    Lookup.Entry entry = Lookup.entry(path, flags.followLinks());
    if (entry.status().isEmpty() && flags.create()) {
      try {
        return create(entry.path(), mode, streams);
      } catch (LeaseFsException failure) {
        if (failure.code() != ErrorCode.ALREADY_EXISTS) {
          throw failure;
        }
        // Another client has created it since the lookup.
        entry = Lookup.entry(path, flags.followLinks());
      }
    }
    FileStatus status = entry.status().orElseThrow(() -> new NoSuchFileException(path.toString()));
    if (status.isDirectory()) {
      throw Failures.of(path, "is a directory");
    }
    if (status.isSymlink()) {
      throw Failures.of(path, "is a symbolic link");
    }
    return new Prepared(client.handles().open(status), Stage.EXISTING);
  }

  private Prepared create(String text, int mode, boolean streams) {
    CreateOptions options = path.getFileSystem().newFiles().withMode(mode);
    if (streams) {
      return new Prepared(client.handles().create(text, options), Stage.CREATED);
    }
    if ((mode & OWNER_WRITE) == 0) {
      return createReadOnly(text, options);
    }
    FileWriter creator = client.create(text, options);
    creator.close();
    return new Prepared(
        client.handles().open(creator.closedAs().orElse(creator.status())), Stage.CREATED);
  }

  /** A channel opens a new file a second time, which its mode allows only while it is hidden. */
  private Prepared createReadOnly(String text, CreateOptions options) {
    try (AtomicPut put = client.put(text, options, false)) {
      FileStatus hidden = put.finish();
      FileHandle handle = client.handles().open(hidden.withPath(FilePath.parse(text)));
      try {
        handle.keepOpen(flags.append());
        InternalAccess.beforeWrites(client, handle, client.rename(stablePath(hidden), text, false));
      } catch (LeaseFsException failure) {
        handle.close();
        throw failure;
      }
      return new Prepared(handle, Stage.CREATED_AND_OPEN);
    }
  }
}
