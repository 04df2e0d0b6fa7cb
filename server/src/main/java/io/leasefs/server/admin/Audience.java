package io.leasefs.server.admin;

import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.Optional;

/** Who may call an HTTP route in secure mode. Without TLS, every route is open. */
public enum Audience {
  /** Needs neither a certificate nor a login. */
  ANYONE,
  /** Any role. */
  AUTHENTICATED,
  /** The roles user and admin. */
  CLIENT,
  ADMIN;

  boolean admits(Optional<Identity> caller) {
    return switch (this) {
      case ANYONE -> true;
      case AUTHENTICATED -> caller.isPresent();
      case CLIENT ->
          caller
              .map(Identity::role)
              .filter(role -> role == Role.USER || role == Role.ADMIN)
              .isPresent();
      case ADMIN -> caller.isPresent() && caller.get().role() == Role.ADMIN;
    };
  }
}
