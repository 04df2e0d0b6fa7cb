package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.model.ClientId;
import io.leasefs.master.log.Operation;
import java.util.List;
import java.util.stream.Stream;

/**
 * The mirror that may change a directory's record, and write to it if it is a standby.
 *
 * @param client the part of its client id that all its writers share
 * @param user its name in secure mode, because others can use the same id
 * @param former the latest mirrors that were replaced while they could write. One of them may only
 *     be paused, and must not continue its round in a directory that has since been promoted.
 * @param needsAcls whether the directory may have ACLs that its mirror must keep up to date
 */
public record Admission(
    long token, long client, String user, Settings settings, List<Long> former, boolean needsAcls) {
  private static final int MAX_FORMER = 64;

  public Admission {
    former = List.copyOf(former);
  }

  static Admission first(Operation.ClientCall call, Settings settings, long token) {
    return new Admission(
        token, call.id().client().high(), call.user(), settings, List.of(), /* needsAcls= */ false);
  }

  Admission replacedBy(Admission next, Role role) {
    List<Long> fenced =
        Stream.concat(role.receives() ? Stream.of(client) : Stream.empty(), former.stream())
            .filter(one -> one != next.client)
            .limit(MAX_FORMER)
            .toList();
    return new Admission(next.token, next.client, next.user, next.settings, fenced, needsAcls);
  }

  Admission needingAcls() {
    return new Admission(token, client, user, settings, former, /* needsAcls= */ true);
  }

  boolean admits(ClientId caller, String name) {
    return caller.high() == client && name.equals(user);
  }

  boolean hasFenced(ClientId caller) {
    return former.contains(caller.high());
  }
}
