package io.leasefs.client;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;

/**
 * Options for a new file.
 *
 * @param parents whether to create missing parent directories
 * @param replication the number of replicas; 0 for the cluster's default
 * @param chunkBytes the chunk size, 1 MiB to 1 GiB; 0 for the cluster's default
 * @param durability whether every write is fsynced before it is acknowledged
 * @param mode permission bits; enforced in secure mode
 */
public record CreateOptions(
    boolean parents, int replication, long chunkBytes, Durability durability, int mode) {
  /** No parent creation, the cluster's defaults, {@code replicated} durability, mode rw-r--r--. */
  public static final CreateOptions DEFAULT =
      new CreateOptions(false, 0, 0, Durability.REPLICATED, 0644);

  /** Returns a copy that does or does not create missing parent directories. */
  public CreateOptions withParents(boolean made) {
    return new CreateOptions(made, replication, chunkBytes, durability, mode);
  }

  /** Returns a copy with this number of replicas. */
  public CreateOptions withReplication(int copies) {
    return new CreateOptions(parents, copies, chunkBytes, durability, mode);
  }

  /** Returns a copy with this chunk size. */
  public CreateOptions withChunkBytes(long bytes) {
    return new CreateOptions(parents, replication, bytes, durability, mode);
  }

  /** Returns a copy with this durability. */
  public CreateOptions withDurability(Durability wanted) {
    return new CreateOptions(parents, replication, chunkBytes, wanted, mode);
  }

  /** Returns a copy with these permission bits. */
  public CreateOptions withMode(int bits) {
    return new CreateOptions(parents, replication, chunkBytes, durability, bits);
  }

  SmallFiles.Create request(String path) {
    return request(FilePath.parse(path));
  }

  SmallFiles.Create request(FilePath path) {
    return new SmallFiles.Create(path, parents, replication, chunkBytes, durability, mode);
  }
}
