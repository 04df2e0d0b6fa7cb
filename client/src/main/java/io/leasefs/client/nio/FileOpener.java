package io.leasefs.client.nio;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.BufferedOutputStream;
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
  private static final int OWNER_READ_WRITE = 0600;
  private static final int OVERWRITE_BUFFER_BYTES = 64 << 10;

  /**
   * A file that is ready to be opened.
   *
   * @param creator the open writer, if the file has just been created
   */
  private record Prepared(FileStatus status, Optional<FileWriter> creator) {
    String path() {
      return status.path().text();
    }
  }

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
    if (all.contains(READ)) {
      throw new IllegalArgumentException("an output stream cannot have READ");
    }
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
    return path.getFileSystem().newFiles().mode();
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
      return open.call(Lookup.existing(path, true).path().text());
    }
  }

  private OutputStream openOutputStream() throws IOException {
    if (flags.sync() || flags.deleteOnClose()) {
      return Channels.newOutputStream(openChannel(defaultMode()));
    }
    Prepared file = prepare(defaultMode());
    if (file.creator().isPresent() || flags.append() || flags.truncate()) {
      return path.getFileSystem().register(new WriterStream(path, appender(file)));
    }
    // The stream overwrites the file from its start.
    return new BufferedOutputStream(
        Channels.newOutputStream(writableChannel(file)), OVERWRITE_BUFFER_BYTES);
  }

  private FileChannel openChannel(int mode) throws IOException {
    if (!flags.write()) {
      FileReader reader = openForReading(client::open);
      return channelOf(reader.status(), new FileContent.ReadOnly(reader));
    }
    // A channel opens a new file a second time, which a read-only mode would forbid.
    Prepared file = prepare(mode | OWNER_READ_WRITE);
    FileChannel channel = writableChannel(file);
    if (file.creator().isPresent() && file.status().mode() != mode) {
      try {
        Failures.run(path, () -> client.setMode(stablePath(file.status()), mode));
      } catch (IOException failure) {
        throw Failures.closeAfter(failure, channel);
      }
    }
    return channel;
  }

  private FileChannel writableChannel(Prepared file) throws IOException {
    String stablePath = stablePath(file.status());
    if (flags.append()) {
      return channelOf(
          file.status(), new FileContent.AppendOnly(client, stablePath, appender(file)));
    }
    file.creator().ifPresent(FileWriter::close);
    return channelOf(
        file.status(),
        new FileContent.RandomAccess(client, stablePath, client.newByteChannel(stablePath)));
  }

  private FileChannel channelOf(FileStatus file, FileContent content) {
    return path.getFileSystem()
        .register(new ClusterFileChannel(path, stablePath(file), flags, content));
  }

  /** Returns a path that follows the file when it is renamed, unless the master is too old. */
  private String stablePath(FileStatus file) {
    return (client.greeting().fileDetails() ? FilePath.ofId(file.id()) : file.path()).text();
  }

  private FileWriter appender(Prepared file) {
    return file.creator().orElseGet(() -> client.append(file.path()));
  }

  private Prepared prepare(int mode) throws IOException {
    if (flags.createNew()) {
      return Lookup.withoutFollowing(path, text -> create(text, mode));
    }
    Lookup.Entry entry = Lookup.entry(path, flags.followLinks());
    if (entry.status().isEmpty() && flags.create()) {
      try {
        return create(entry.path(), mode);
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
    if (flags.truncate() && (status.lengthBytes() > 0 || status.lengthIncomplete())) {
      client.truncate(entry.path(), 0);
    }
    return new Prepared(status, Optional.empty());
  }

  private Prepared create(String text, int mode) {
    FileWriter writer = client.create(text, path.getFileSystem().newFiles().withMode(mode));
    return new Prepared(writer.status(), Optional.of(writer));
  }
}
