package io.leasefs.master.log;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.FilePath;
import java.util.Optional;

/**
 * Recognizes operations of released kinds that carry a path by id or publish options, or that
 * upgrade the rules. An older master would apply them differently, so they are logged under a tag
 * that makes it stop.
 */
final class ExtendedOperations {
  private ExtendedOperations() {}

  static boolean upgradesRules(Operation operation) {
    return switch (operation) {
      case Operation.NamespaceOperation o -> o.call().upgradesRules();
      case Operation.ReserveChunks o -> o.call().upgradesRules();
      case Operation.WriteFiles o -> o.call().upgradesRules();
      case Operation.EmptyTrash o ->
          o.call().filter(Operation.ClientCall::upgradesRules).isPresent();
      default -> false;
    };
  }

  static boolean isExtended(Operation operation) {
    return switch (operation) {
      case Operation.CreateFile o -> byId(o.path());
      case Operation.OpenForWrite o -> byId(o.path());
      case Operation.OpenExclusive o -> byId(o.path());
      case Operation.RecoverLease o -> byId(o.path());
      case Operation.ChangePath o -> isExtended(o.path(), o.change());
      case Operation.Concat o ->
          byId(o.target()) || o.sources().stream().anyMatch(ExtendedOperations::byId);
      case Operation.CloseFile o -> isExtended(o.publication());
      case Operation.WriteFiles o ->
          o.batch().changes().stream().anyMatch(ExtendedOperations::isExtended);
      default -> false;
    };
  }

  /** Masters that know the tag for the operations above may still not know this field. */
  static boolean hasWriteTime(Operation operation) {
    return switch (operation) {
      case Operation.CloseFile o -> o.writtenMillis().isPresent();
      case Operation.WriteFiles o ->
          o.batch().changes().stream()
              .anyMatch(
                  c -> c instanceof SmallFiles.Close close && close.writtenMillis().isPresent());
      default -> false;
    };
  }

  private static boolean isExtended(SmallFiles.Change change) {
    return switch (change) {
      case SmallFiles.Create create -> byId(create.path());
      case SmallFiles.Put put -> byId(put.file().path()) || !put.options().isNone();
      case SmallFiles.Close close -> isExtended(close.publication());
      // An older master stops at these in any case.
      case PathChange.At _, ChangeGroup _, Delegating.Changes _, Delegating.Rewrite _ -> false;
    };
  }

  /** Every master that knows the tag of the other kinds also knows paths by id. */
  private static boolean isExtended(FilePath path, PathChange change) {
    return switch (change) {
      case PathChange.Rename rename -> byId(path) || byId(rename.target());
      case PathChange.Mkdir _,
          PathChange.Delete _,
          PathChange.Restore _,
          PathChange.SetAttributes _,
          PathChange.SetOwner _,
          PathChange.SetQuota _ ->
          byId(path);
      default -> false;
    };
  }

  private static boolean isExtended(Optional<Publication> publication) {
    return publication.filter(to -> byId(to.target()) || !to.options().isNone()).isPresent();
  }

  private static boolean byId(FilePath path) {
    return path.anchor().isPresent();
  }
}
