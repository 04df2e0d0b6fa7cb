package io.leasefs.tools.torture;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Xattrs;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** The specification of one operation. All changes but {@link Write} are atomic. */
sealed interface Operation {

  /** What happens to an existing target. */
  enum IfExists {
    FAIL,
    TRASH,
    DELETE
  }

  record Put(String name, Content content, IfExists ifExists) implements Operation {}

  /** An append or overwrite. If it fails, any prefix of the data may have been written. */
  record Write(String name, int offset, Content data) implements Operation {}

  /** An atomic append at whatever length the file has. */
  record Append(String name, Content data) implements Operation {}

  record Truncate(String name, int length) implements Operation {}

  record Extend(String name, int length) implements Operation {}

  record Concat(String target, List<String> sources) implements Operation {}

  record Rename(String from, String to, IfExists ifExists) implements Operation {}

  /** The model has no shared files, so a later change of the content must be {@link Both}. */
  record Link(String name, String existing) implements Operation {}

  /** One atomic change that shows under two names. */
  record Both(Operation one, Operation other) implements Operation {}

  record Exchange(String name, String other) implements Operation {}

  /** A change that requires a file to have this content. */
  record IfUnchanged(String name, Content expected, Operation change) implements Operation {}

  record Delete(String name, boolean skipTrash) implements Operation {}

  record Restore(String name) implements Operation {}

  record PurgeEntry(String name) implements Operation {}

  record EmptyTrash() implements Operation {}

  record SetQuota(Quota quota) implements Operation {}

  record SetXattrs(String name, Xattrs added) implements Operation {}

  record RemoveXattr(String name, String key) implements Operation {}

  record Clone(String source, String target) implements Operation {}

  record CreateSnapshot(String name) implements Operation {}

  record DeleteSnapshot(String name) implements Operation {}

  record RenameSnapshot(String from, String to) implements Operation {}

  /** The model leaves out the former entries, which go to the trash. */
  record RestoreSnapshot(String name) implements Operation {}

  /** A request that must fail for a reason that the tree does not hold, such as a mode. */
  record Refused(String what, ErrorCode code) implements Operation {}

  /**
   * Returns the state after this change, without regard to quotas.
   *
   * @throws LeaseFsException with the code that the cluster must answer
   */
  default Tree apply(Tree tree) {
    return switch (this) {
      case Put put -> clear(tree, put.name, put.ifExists).with(put.name, put.content);
      case Write(String name, int offset, Content data) ->
          tree.with(name, requireLength(tree, name, offset).write(offset, data));
      case Append(String name, Content data) ->
          update(tree, name, old -> old.write(old.length(), data));
      case Truncate(String name, int length) ->
          tree.with(name, requireLength(tree, name, length).truncate(length));
      case Extend(String name, int length) ->
          update(tree, name, old -> old.truncate(Math.max(length, old.length())));
      case Concat(String target, List<String> sources) -> concat(tree, target, sources);
      case Rename rename -> rename(tree, rename.from, rename.to, rename.ifExists);
      case Link(String name, String existing) -> copy(tree, existing, name);
      case Both(Operation one, Operation other) -> other.apply(one.apply(tree));
      case Exchange(String name, String other) ->
          tree.with(name, require(tree.files(), other)).with(other, require(tree.files(), name));
      case IfUnchanged conditional -> applyIfUnchanged(tree, conditional);
      case Delete(String name, boolean skipTrash) -> delete(tree, name, skipTrash);
      case Restore(String name) -> restore(tree, name);
      case PurgeEntry(String name) -> purge(tree, name);
      case EmptyTrash() -> tree.withTrash(new TreeMap<>());
      case SetQuota(Quota quota) -> tree.withQuota(quota);
      case SetXattrs(String name, Xattrs added) ->
          update(tree, name, old -> old.withXattrs(old.xattrs().withAll(added)));
      case RemoveXattr(String name, String key) -> update(tree, name, old -> without(old, key));
      case Clone(String source, String target) -> copy(tree, source, target);
      case CreateSnapshot(String name) -> tree.withSnapshot(name, tree.files());
      case DeleteSnapshot(String name) -> tree.withoutSnapshot(name);
      case RenameSnapshot(String from, String to) ->
          tree.withoutSnapshot(from).withSnapshot(to, tree.snapshot(from));
      case RestoreSnapshot(String name) -> tree.withFiles(tree.snapshot(name));
      case Refused(String what, ErrorCode code) -> throw new LeaseFsException(code, what);
    };
  }

  private static Tree update(Tree tree, String name, UnaryOperator<Content> change) {
    return tree.with(name, change.apply(require(tree.files(), name)));
  }

  private static Tree concat(Tree tree, String target, List<String> sources) {
    Content joined = require(tree.files(), target);
    Tree result = tree;
    for (String source : sources) {
      joined = joined.write(joined.length(), require(tree.files(), source));
      result = result.without(source);
    }
    return result.with(target, joined);
  }

  private static Tree rename(Tree tree, String from, String to, IfExists ifExists) {
    Content content = require(tree.files(), from);
    return clear(tree.without(from), to, ifExists).with(to, content);
  }

  private static Tree copy(Tree tree, String source, String target) {
    return clear(tree, target, IfExists.FAIL).with(target, require(tree.files(), source));
  }

  private static Tree applyIfUnchanged(Tree tree, IfUnchanged conditional) {
    if (!require(tree.files(), conditional.name).equals(conditional.expected)) {
      throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, conditional.name);
    }
    return conditional.change.apply(tree);
  }

  private static Tree delete(Tree tree, String name, boolean skipTrash) {
    var _ = require(tree.files(), name);
    return skipTrash ? tree.without(name) : tree.moveToTrash(name);
  }

  private static Tree restore(Tree tree, String name) {
    Content content = require(tree.trash(), name);
    return purge(clear(tree, name, IfExists.FAIL).with(name, content), name);
  }

  private static Tree purge(Tree tree, String name) {
    SortedMap<String, Content> trash = new TreeMap<>(tree.trash());
    trash.remove(name);
    return tree.withTrash(trash);
  }

  private static Content without(Content content, String xattr) {
    if (!content.xattrs().names().contains(xattr)) {
      throw new LeaseFsException(ErrorCode.NOT_FOUND, xattr);
    }
    return content.withXattrs(content.xattrs().without(xattr));
  }

  private static Tree clear(Tree tree, String name, IfExists ifExists) {
    if (ifExists == IfExists.FAIL && tree.files().containsKey(name)) {
      throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, name);
    }
    return ifExists == IfExists.TRASH ? tree.moveToTrash(name) : tree;
  }

  private static Content require(SortedMap<String, Content> files, String name) {
    Content content = files.get(name);
    if (content == null) {
      throw new LeaseFsException(ErrorCode.NOT_FOUND, name);
    }
    return content;
  }

  private static Content requireLength(Tree tree, String name, int length) {
    Content content = require(tree.files(), name);
    if (content.length() < length) {
      throw invalid(name);
    }
    return content;
  }
}
