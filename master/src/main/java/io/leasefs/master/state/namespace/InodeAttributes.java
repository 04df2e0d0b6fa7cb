package io.leasefs.master.state.namespace;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;

/**
 * The attributes that many inodes have in common. Equal values share one instance.
 *
 * @param owner empty if not set
 * @param group empty if not set
 * @param replication 0 for a directory
 * @param chunkBytes 0 for a directory
 * @param sparse whether the file has ever had a hole
 */
public record InodeAttributes(
    int mode,
    String owner,
    String group,
    int replication,
    Durability durability,
    long chunkBytes,
    boolean sparse) {
  public InodeAttributes {
    mode &= 0xffff;
  }

  static InodeAttributes ofDirectory(int mode) {
    return new InodeAttributes(mode, "", "", 0, Durability.REPLICATED, 0, false);
  }

  static InodeAttributes ofFile(int mode, int replication, Durability durability, long chunkBytes) {
    return new InodeAttributes(mode, "", "", replication, durability, chunkBytes, false);
  }

  static InodeAttributes ofFile(SmallFiles.Create file) {
    return ofFile(file.mode(), file.replication(), file.durability(), file.chunkBytes());
  }

  public InodeAttributes withMode(int newMode) {
    return new InodeAttributes(newMode, owner, group, replication, durability, chunkBytes, sparse);
  }

  InodeAttributes withReplication(int newReplication) {
    return new InodeAttributes(mode, owner, group, newReplication, durability, chunkBytes, sparse);
  }

  public InodeAttributes withOwner(String newOwner, String newGroup) {
    return new InodeAttributes(
        mode, newOwner, newGroup, replication, durability, chunkBytes, sparse);
  }

  InodeAttributes asSparse() {
    return new InodeAttributes(mode, owner, group, replication, durability, chunkBytes, true);
  }
}
