package io.leasefs.master.state.inode;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.master.state.format.SharedAcls;

/**
 * The attributes that many inodes have in common. Equal values share one instance.
 *
 * @param acl as {@link Acl#stored} returns it, and in agreement with the mode
 * @param owner empty if not set
 * @param group empty if not set
 * @param replication for a directory, this and the next two are its {@link #fileDefaults}
 * @param sparse whether the file has ever had a hole
 * @param named whether the file has its file id as its version id, instead of "null"
 */
public record InodeAttributes(
    int mode,
    Acl acl,
    String owner,
    String group,
    int replication,
    Durability durability,
    long chunkBytes,
    boolean sparse,
    boolean named) {
  public InodeAttributes {
    mode &= 0xffff;
    acl = SharedAcls.share(acl);
  }

  public static InodeAttributes ofDirectory(int mode) {
    return new InodeAttributes(
        mode,
        Acl.NONE,
        "",
        "",
        0,
        FileDefaults.NONE.durability(),
        0,
        /* sparse= */ false,
        /* named= */ false);
  }

  public static InodeAttributes ofFile(
      int mode, int replication, Durability durability, long chunkBytes) {
    return new InodeAttributes(
        mode,
        Acl.NONE,
        "",
        "",
        replication,
        durability,
        chunkBytes,
        /* sparse= */ false,
        /* named= */ false);
  }

  public static InodeAttributes ofDirectory(int creationMode, Inode.Directory parent) {
    return ofDirectory(0)
        .withFileDefaults(parent.attributes.fileDefaults())
        .inheriting(parent.attributes.acl, creationMode, /* directory= */ true);
  }

  public static InodeAttributes ofFile(
      SmallFiles.Create file, Inode.Directory parent, FeatureLevel level) {
    return ofFile(0, file.replication(), file.durability().at(level), file.chunkBytes())
        .inheriting(parent.attributes.acl, file.mode(), /* directory= */ false);
  }

  /** Like chmod, this also sets the mask of an ACL. */
  public InodeAttributes withMode(int newMode) {
    return withPermissions(newMode, acl.withMode(newMode));
  }

  public InodeAttributes withPermissions(int newMode, Acl newAcl) {
    return new InodeAttributes(
        newMode, newAcl, owner, group, replication, durability, chunkBytes, sparse, named);
  }

  /** These attributes for a new entry of a directory with this ACL. */
  public InodeAttributes inheriting(Acl parent, int creationMode, boolean directory) {
    Acl.Inherited inherited = parent.inherit(creationMode, directory);
    return withPermissions(inherited.mode(), inherited.acl());
  }

  /** The mode that grants nobody more than the ACL does. */
  public int narrowedMode() {
    return acl.narrow(mode);
  }

  /** Only for a directory. */
  public FileDefaults fileDefaults() {
    return new FileDefaults(replication, chunkBytes, durability);
  }

  /** Only for a directory. */
  public InodeAttributes withFileDefaults(FileDefaults files) {
    return new InodeAttributes(
        mode,
        acl,
        owner,
        group,
        files.replication(),
        files.durability(),
        files.chunkBytes(),
        sparse,
        named);
  }

  public InodeAttributes withReplication(int newReplication) {
    return new InodeAttributes(
        mode, acl, owner, group, newReplication, durability, chunkBytes, sparse, named);
  }

  public InodeAttributes withOwner(String newOwner, String newGroup) {
    return new InodeAttributes(
        mode, acl, newOwner, newGroup, replication, durability, chunkBytes, sparse, named);
  }

  InodeAttributes asSparse() {
    return new InodeAttributes(
        mode, acl, owner, group, replication, durability, chunkBytes, /* sparse= */ true, named);
  }

  public InodeAttributes withNamed(boolean isNamed) {
    return new InodeAttributes(
        mode, acl, owner, group, replication, durability, chunkBytes, sparse, isNamed);
  }
}
