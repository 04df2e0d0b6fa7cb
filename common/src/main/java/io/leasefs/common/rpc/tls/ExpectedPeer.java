package io.leasefs.common.rpc.tls;

import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Whose certificate the other end of a connection must present.
 *
 * @param role null for any
 * @param name null for any
 */
public record ExpectedPeer(@Nullable Role role, @Nullable String name) {
  /** Any identity as a client, and any master or chunkserver as a server. */
  public static final ExpectedPeer ANY = new ExpectedPeer(null, null);

  public static final ExpectedPeer MASTER = new ExpectedPeer(Role.MASTER, null);
  public static final ExpectedPeer CHUNKSERVER = new ExpectedPeer(Role.CHUNKSERVER, null);

  boolean matches(Identity peer) {
    return (role == null || role == peer.role()) && (name == null || name.equals(peer.name()));
  }

  @Override
  public String toString() {
    String kind = Objects.toString(role, "server");
    return name == null ? "a " + kind : kind + " " + name;
  }
}
