package io.leasefs.client;

import io.leasefs.common.api.Choices;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import java.util.Optional;

/**
 * Options for a new file.
 *
 * @param parents whether to create missing parent directories
 * @param replication the number of replicas; 0 for the directory's or else the cluster's default
 * @param chunkBytes the chunk size, 1 MiB to 1 GiB; 0 for the directory's or else the cluster's
 *     default
 * @param durability when the data is fsynced
 * @param mode permission bits; enforced in secure mode
 * @param umasked further bits, which a umask has removed from the mode. They count only in a
 *     directory with a default ACL.
 * @param durabilityChosen whether the durability applies even in a directory whose file defaults
 *     set another, as {@code SYNCED} always does. {@link #withDurability} sets it.
 */
public record CreateOptions(
    boolean parents,
    int replication,
    long chunkBytes,
    Durability durability,
    int mode,
    int umasked,
    boolean durabilityChosen) {
  /**
   * No parent creation, the defaults of the directory and the cluster, and mode rw-rw-rw- with the
   * umask 022.
   */
  public static final CreateOptions DEFAULT =
      new CreateOptions(false, 0, 0, Durability.ON_CLOSE, 0644, FileMode.DEFAULT_UMASK, false);

  /** Options without a umask, unless the mode is a result of {@link FileMode#withUmask}. */
  public CreateOptions(
      boolean parents, int replication, long chunkBytes, Durability durability, int mode) {
    this(
        parents,
        replication,
        chunkBytes,
        durability,
        FileMode.afterUmask(mode),
        FileMode.beforeUmask(mode) & ~mode,
        false);
  }

  /** Returns a copy that does or does not create missing parent directories. */
  public CreateOptions withParents(boolean made) {
    return new CreateOptions(
        made, replication, chunkBytes, durability, mode, umasked, durabilityChosen);
  }

  /** Returns a copy with this number of replicas. */
  public CreateOptions withReplication(int copies) {
    return new CreateOptions(
        parents, copies, chunkBytes, durability, mode, umasked, durabilityChosen);
  }

  /** Returns a copy with this chunk size. */
  public CreateOptions withChunkBytes(long bytes) {
    return new CreateOptions(
        parents, replication, bytes, durability, mode, umasked, durabilityChosen);
  }

  /** Returns a copy with this durability, whatever the directory's default is. */
  public CreateOptions withDurability(Durability wanted) {
    return new CreateOptions(parents, replication, chunkBytes, wanted, mode, umasked, true);
  }

  /** Returns a copy with these permission bits, or with a result of {@link FileMode#withUmask}. */
  public CreateOptions withMode(int bits) {
    return new CreateOptions(
        parents,
        replication,
        chunkBytes,
        durability,
        FileMode.afterUmask(bits),
        FileMode.beforeUmask(bits) & ~bits,
        durabilityChosen);
  }

  /** The mode together with its umask, as {@link FileMode#withUmask} returns it. */
  public int creationMode() {
    return FileMode.withUmask(mode | umasked, umasked & ~mode);
  }

  /** Returns a copy with the settings that a new file gets in a directory with these defaults. */
  public CreateOptions following(FileDefaults directory) {
    FileDefaults all =
        choices()
            .remaining(directory)
            .orElse(new FileDefaults(replication, chunkBytes, durability));
    return new CreateOptions(
        parents,
        all.replication(),
        all.chunkBytes(),
        all.durability(),
        mode,
        umasked,
        durabilityChosen);
  }

  private Choices choices() {
    return new Choices(
        replication != 0, chunkBytes != 0, durabilityChosen || durability == Durability.SYNCED);
  }

  SmallFiles.Create request(String path) {
    return request(FilePath.parse(path));
  }

  SmallFiles.Create request(FilePath path) {
    return new SmallFiles.Create(path, parents, replication, chunkBytes, durability, creationMode())
        .withChoices(Optional.of(choices()));
  }
}
