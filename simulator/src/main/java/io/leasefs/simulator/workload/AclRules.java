package io.leasefs.simulator.workload;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks, for what a batch has changed in the directories of {@link AclWorkload}, that the master
 * grants users exactly what {@link AclModel} does, and that the mode which older clients see grants
 * them no more.
 */
public final class AclRules implements Checks.LogObserver {
  private static final List<Identity> USERS =
      List.of(
          new Identity("ann", Role.USER, List.of(AclWorkload.GROUP)),
          new Identity("bob", Role.USER, List.of("red")),
          new Identity("cat", Role.USER, List.of("red", "blue")),
          new Identity("dan", Role.USER, List.of("blue", AclWorkload.GROUP)),
          new Identity("eve", Role.USER));

  private final EventLoop loop;

  public AclRules(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (result instanceof OperationResult.Applied(OperationResult.FilesWritten written)) {
      for (OperationResult one : written.results()) {
        if (one instanceof OperationResult.Applied(OperationResult.Touched touched)) {
          view.path(touched.file())
              .filter(path -> path.isWithin(AclWorkload.ROOT))
              .ifPresent(path -> USERS.forEach(user -> check(view, path, user)));
        }
      }
    }
  }

  private void check(StateView view, FilePath path, Identity user) {
    loop.evaluated(AclWorkload.NAME + ".access");
    FileStatus status = view.stat(path);
    boolean reaches = true;
    for (FilePath at = path; !at.isRoot(); at = at.parent()) {
      FileStatus above = view.stat(at.parent());
      reaches &= permits(AclModel.of(above), above, user, FileMode.EXECUTE);
    }
    AclModel narrowed = AclModel.ofMode(status.acl().narrow(status.mode()));
    for (int bits = 1; bits <= FileMode.ALL; bits++) {
      boolean allowed = permits(AclModel.of(status), status, user, bits);
      if (masterPermits(view, path, user, bits) != (reaches && allowed)) {
        loop.violated(
            AclWorkload.NAME, "the master is wrong about " + describe(user, bits, status));
      }
      if (!allowed && permits(narrowed, status, user, bits)) {
        loop.violated(
            AclWorkload.NAME, "an older client would allow " + describe(user, bits, status));
      }
    }
  }

  private static String describe(Identity user, int bits, FileStatus status) {
    return FileMode.letters(bits) + " for " + user + " on " + status;
  }

  private static boolean permits(AclModel model, FileStatus status, Identity user, int bits) {
    Set<String> groups = new HashSet<>(user.groups());
    if (groups.contains(status.group())) {
      groups.add("");
    }
    return model.permits(user.name(), groups, bits);
  }

  private static boolean masterPermits(StateView view, FilePath path, Identity user, int bits) {
    try {
      view.access(Optional.of(user)).check(path, bits);
      return true;
    } catch (LeaseFsException denied) {
      return false;
    }
  }
}
