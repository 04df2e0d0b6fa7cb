package io.leasefs.common.lease;

import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.ServerId;

/** Describes the master's events in plain words. */
public final class EventText {
  private EventText() {}

  /** For example, {@code chunk 0x7: lease granted to cs2 (version 2)}. */
  public static String describe(ClusterEvent event) {
    return event.chunk().map(chunk -> "chunk " + chunk + ": ").orElse("") + what(event);
  }

  private static String what(ClusterEvent event) {
    String node = event.subject().map(ServerId::name).orElse("a server");
    String name = event.fields().getOrDefault("name", "");
    String holder = event.fields().getOrDefault("holder", "a client");
    return switch (event.kind()) {
      case SERVER_REGISTERED -> node + " registered";
      case SERVER_SILENT -> node + " stopped sending heartbeats";
      case SESSION_ENDED -> "the session of " + node + " ended";
      case LEASE_GRANTED -> "lease granted to " + node + " (version " + event.version() + ")";
      case LEASE_RELEASED -> node + " released its lease";
      case LEASE_REVOKED -> "the lease of " + node + " was revoked";
      case LEASE_EXPIRED -> "the lease of " + node + " expired";
      case CHANGE_BEGUN ->
          "reconfiguration started: " + reason(event.fields().getOrDefault("reason", "unknown"));
      case CHANGE_RECOVERING -> "bringing the replicas up to date";
      case CHANGE_ACTIVATED -> "version " + event.version() + " is active";
      case CHUNK_SEALED -> "sealed (closed for writing)";
      case CHUNK_UNAVAILABLE ->
          "writes are paused, waiting for "
              + event.fields().getOrDefault("waitsFor", "a usable replica");
      case REPLICA_ADDED -> "replica added on " + node;
      case REPLICA_REMOVED -> "replica removed from " + node;
      case REMOVAL_REFUSED ->
          "kept the replica on "
              + event.subject().orElse(event.recorder()).name()
              + ", because its removal ("
              + event.fields().get("reason")
              + ") would be unsafe";
      case REPLICA_DAMAGED -> "the replica on " + node + " is corrupt";
      case REPLICA_MENDED -> "the replica on " + node + " was repaired";
      case SERVER_DRAINING -> node + " is being drained";
      case MASTER_READY -> node + " started serving as the master";
      case SNAPSHOT_BEGUN ->
          operation(event) + " started; open chunks to seal: " + event.fields().get("openChunks");
      case SNAPSHOT_SEALING ->
          event.subject().map(primary -> "revoking the lease of " + primary).orElse("sealing")
              + " for "
              + event.fields().get("path");
      case SNAPSHOT_DONE ->
          operation(event)
              + ("OK".equals(event.fields().get("result"))
                  ? " is complete"
                  : " failed: " + event.fields().get("result"));
      case CHUNK_COPIED ->
          "copied from the shared chunk " + event.fields().get("source") + " for a write";
      case DELEGATION_GRANTED -> name + " is delegated to " + holder;
      case DELEGATION_RECALLED -> "recalling " + name + " from " + holder;
      case DELEGATION_RETURNED -> holder + " returned " + name;
      case DELEGATION_EXPIRED ->
          "the delegation "
              + (name.isEmpty() ? "session of " : "of " + name + " to ")
              + holder
              + " expired";
      case LOCK_GRANTED -> "lock " + name + " granted to " + holder;
      case LOCK_RELEASED -> holder + " no longer holds lock " + name;
      case LOCK_EXPIRED -> "lock " + name + " of " + holder + " expired";
      case CACHE_SESSION_OPENED -> holder + " started caching metadata";
      case CACHE_SESSION_CLOSED -> holder + " stopped caching metadata";
      case CACHE_SESSION_EXPIRED -> "the cache leases of " + holder + " expired";
      case CLIENT_EVICTING ->
          event.fields().getOrDefault("by", "an administrator")
              + " began to evict client "
              + event.fields().get("client");
      case CLIENT_EVICTED -> "client " + event.fields().get("client") + " is evicted";
      default -> event.kind() + " " + event.fields();
    };
  }

  private static String operation(ClusterEvent event) {
    return "the " + event.fields().get("operation") + " " + event.fields().get("path");
  }

  private static String reason(String code) {
    return switch (code) {
      case "NO_PRIMARY" -> "a new primary is needed";
      case "PRIMARY_LOST" -> "the primary failed";
      case "MEMBER_FAILED" -> "a secondary failed";
      case "MEMBER_JOINS" -> "a new replica joins";
      case "HAND_OVER" -> "the primary hands over its lease";
      case "EARLY_SEAL" -> "the writer continues in a new chunk";
      case "CLOSE" -> "the file was closed";
      case "DELETE" -> "the file was deleted";
      case "REOPEN" -> "the file was opened for appending";
      case "FENCE" -> "a writer presented a fencing token";
      default -> code;
    };
  }
}
