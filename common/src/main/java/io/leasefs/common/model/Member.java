package io.leasefs.common.model;

/** A replica in a chunk's configuration, with its server and the disk on which it was created. */
public record Member(ServerId server, DiskId disk, ReplicaId replica) {
  /** Ignores the disk, because a drain moves replicas between the disks of a server. */
  public boolean isSameReplica(Member other) {
    return server.equals(other.server) && replica.equals(other.replica);
  }

  @Override
  public String toString() {
    return server + "/" + replica;
  }
}
