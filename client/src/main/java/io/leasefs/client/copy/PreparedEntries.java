package io.leasefs.client.copy;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Creates entries that have their settings, such as another owner, from the moment at which they
 * appear. If a setting is refused, nothing appears. Blocks.
 */
public final class PreparedEntries {
  private static final int OWNER_READ_WRITE = 0600;

  private final LeaseFs client;
  private final List<PathChange> settings;

  public PreparedEntries(LeaseFs client, List<PathChange> settings) {
    this.client = client;
    this.settings = List.copyOf(settings);
  }

  /**
   * Like {@link LeaseFs#mkdir(String, boolean, int)}. A directory that exists gets the settings
   * too, but new parents do not.
   */
  public FileStatus directory(FilePath path, boolean parents, int mode) {
    if (settings.isEmpty()) {
      return client.mkdir(path.text(), parents, mode);
    }
    PathChange mkdir = PathChange.Mkdir.withoutParents(mode);
    if (!parents) {
      return create(path, mkdir);
    }
    // A group cannot create parents, or accept a directory that exists.
    return Tolerated.get(() -> create(path, mkdir), ErrorCode.NOT_FOUND, ErrorCode.ALREADY_EXISTS)
        .or(() -> {
          client.mkdirs(path.parent().text());
          return Tolerated.get(() -> create(path, mkdir), ErrorCode.ALREADY_EXISTS);
        })
        .orElseGet(() -> change(client.mkdir(path.text(), true, mode)));
  }

  public FileStatus symlink(FilePath path, String target) {
    return create(path, new PathChange.CreateSymlink(target));
  }

  /** Gives the settings to the file of a put, which stays hidden until its commit. */
  public void prepare(AtomicPut put) {
    change(put.writer().status());
  }

  /**
   * Clones a file. If it may replace another, that one goes to the trash.
   *
   * @param mode as for a new file; an ACL among the settings overrides it
   */
  public FileStatus clone(FileStatus source, FilePath target, boolean replace, int mode) {
    if (settings.isEmpty() && mode == source.mode() && source.acl().isEmpty()) {
      CloneMode how = replace ? CloneMode.REPLACE : CloneMode.CREATE;
      return client.clone(source.path().text(), target.text(), how);
    }
    FileStatus from = client.stat(source.path().text());
    var options =
        new CreateOptions(
                false,
                from.replication(),
                from.chunkBytes(),
                from.durability(),
                mode | OWNER_READ_WRITE)
            .withDurability(from.durability());
    try (AtomicPut put = client.put(target.text(), options, replace)) {
      prepare(put);
      FileStatus empty = put.finish();
      FilePath hidden = FilePath.ofId(empty.id());
      client.clone(FilePath.ofId(from.id()).text(), hidden.text(), CloneMode.INTO_EMPTY);
      int bits = empty.mode() & (mode | ~OWNER_READ_WRITE);
      List<PathChange> last = new ArrayList<>();
      last.add(new PathChange.SetAttributes(Optional.empty(), Optional.of(bits), Optional.empty()));
      PublishOptions xattrs = PublishOptions.NONE.withXattrs(from.details().xattrs());
      last.add(new PathChange.Publish(target, replace, xattrs));
      return apply(hidden, last.stream()).orElseThrow();
    }
  }

  private FileStatus create(FilePath path, PathChange creation) {
    return apply(path, Stream.concat(Stream.of(creation), settings.stream())).orElseThrow();
  }

  /** Gives the settings to an entry that exists. */
  public FileStatus change(FileStatus entry) {
    return settings.isEmpty()
        ? entry
        : apply(FilePath.ofId(entry.id()), settings.stream()).orElseThrow();
  }

  private Optional<FileStatus> apply(FilePath path, Stream<PathChange> changes) {
    return client.apply(changes.map(change -> change.at(path)).toList());
  }
}
