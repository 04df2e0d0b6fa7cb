package io.leasefs.master.state;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.OperationPermissions;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.stream.Stream;

/** Checks a holder's changes against its logged session, and applies what only a holder can do. */
final class DelegationApplier {
  private final Namespace namespace;
  private final CacheSessionTable sessions;

  DelegationApplier(Namespace namespace, CacheSessionTable sessions) {
    this.namespace = namespace;
    this.sessions = sessions;
  }

  /** A restore from a backup ends all delegations, because it may have lost their recalls. */
  CacheSessionEntry requireSession(SessionId id, ChangeContext in) {
    return sessions
        .find(id)
        .filter(CacheSessionEntry::delegates)
        .filter(session -> session.client().equals(in.call().id().client()))
        .filter(_ -> Ordinal.generation(id.value()) == Ordinal.generation(in.ordinal()))
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.FENCED, "the delegations of session " + id + " have ended"));
  }

  /** Throws unless the session may take this step. Returns the context in which it applies. */
  ChangeContext admit(
      CacheSessionEntry session, Delegating.Step step, FileAccess access, ChangeContext in) {
    if (step.change() instanceof Delegating.Rewrite rewrite && !session.hasId(rewrite.file())) {
      throw invalid("file " + rewrite.file() + " was not created in this session");
    }
    if (step.created().isPresent()) {
      Delegating.NewInode inode = step.created().get();
      FilePath path = createdPath(step.change());
      if (!session.hasId(inode.id()) || namespace.lookup.find(inode.id()) != null) {
        throw invalid("id " + inode.id() + " is in use, or is not reserved for this session");
      }
      new OperationPermissions(access).checkNewOwner(path, inode.owner(), inode.group());
      Stream.of(inode.owner(), inode.group())
          .filter(name -> !name.isEmpty())
          .forEach(Identity::checkName);
    }
    return in.forStep(
        ModificationTimes.plausible(step.wallMillis(), in.wallMillis()),
        step.created().map(Delegating.NewInode::id));
  }

  /** Gives a new inode what its creator has shown. */
  void finish(Delegating.NewInode shown, Inode inode, ChangeContext in) {
    namespace.inodes.setOwner(inode, shown.owner(), shown.group());
    inode.changedMillis = ModificationTimes.plausible(shown.changedMillis(), in.wallMillis());
  }

  private static FilePath createdPath(SmallFiles.Change change) {
    return switch (change) {
      case PathChange.At(FilePath path, PathChange.Mkdir mkdir) when !mkdir.parents() -> path;
      case PathChange.At(FilePath path, PathChange.CreateSymlink _) -> path;
      case SmallFiles.Create create when !create.parents() -> create.path();
      case SmallFiles.Put put when !put.file().parents() -> put.file().path();
      default -> throw invalid("this change does not create exactly one inode");
    };
  }
}
