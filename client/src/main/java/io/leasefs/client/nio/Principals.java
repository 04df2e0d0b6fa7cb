package io.leasefs.client.nio;

import io.leasefs.common.model.FileStatus;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalLookupService;

/** Users and groups. A cluster has no list of them, so every name can be looked up. */
final class Principals extends UserPrincipalLookupService {
  static final UserPrincipalLookupService LOOKUP = new Principals();

  private record User(String name) implements UserPrincipal {
    @Override
    public String getName() {
      return name;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private record Group(String name) implements GroupPrincipal {
    @Override
    public String getName() {
      return name;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private Principals() {}

  static UserPrincipal user(String stored) {
    return new User(FileStatus.displayName(stored));
  }

  static GroupPrincipal group(String stored) {
    return new Group(FileStatus.displayName(stored));
  }

  @Override
  public UserPrincipal lookupPrincipalByName(String name) {
    return user(name);
  }

  @Override
  public GroupPrincipal lookupPrincipalByGroupName(String name) {
    return group(name);
  }
}
