package io.leasefs.tools.torture;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Xattrs;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The specification of one operation. All changes but {@link Write} are atomic. */
sealed interface Operation {
  /**
   * Returns the state after this change, without regard to quotas.
   *
   * @throws LeaseFsException with the code that the cluster must answer
   */
  Tree apply(Tree tree);

  /** What happens to an existing target. */
  enum IfExists {
    FAIL,
    TRASH,
    DELETE
  }

  record Put(String name, Content content, IfExists ifExists) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return clear(tree, name, ifExists).with(name, content);
    }
  }

  /** An append or overwrite. If it fails, any prefix of the data may have been written. */
  record Write(String name, int offset, Content data) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.with(name, requireLength(tree, name, offset).write(offset, data));
    }
  }

  /** An atomic append at whatever length the file has. */
  record Append(String name, Content data) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      Content content = require(tree.files(), name);
      return tree.with(name, content.write(content.length(), data));
    }
  }

  record Truncate(String name, int length) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.with(name, requireLength(tree, name, length).truncate(length));
    }
  }

  record Extend(String name, int length) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      Content content = require(tree.files(), name);
      return tree.with(name, content.truncate(Math.max(length, content.length())));
    }
  }

  record Concat(String target, List<String> sources) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      Content joined = require(tree.files(), target);
      Tree result = tree;
      for (String source : sources) {
        joined = joined.write(joined.length(), require(tree.files(), source));
        result = result.without(source);
      }
      return result.with(target, joined);
    }
  }

  record Rename(String from, String to, IfExists ifExists) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      Content content = require(tree.files(), from);
      return clear(tree.without(from), to, ifExists).with(to, content);
    }
  }

  /** The model has no shared files, so a later change of the content must be {@link Both}. */
  record Link(String name, String existing) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return clear(tree, name, IfExists.FAIL).with(name, require(tree.files(), existing));
    }
  }

  /** One atomic change that shows under two names. */
  record Both(Operation one, Operation other) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return other.apply(one.apply(tree));
    }
  }

  record Exchange(String name, String other) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.with(name, require(tree.files(), other)).with(other, require(tree.files(), name));
    }
  }

  /** A change that requires a file to have this content. */
  record IfUnchanged(String name, Content expected, Operation change) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      if (!require(tree.files(), name).equals(expected)) {
        throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, name);
      }
      return change.apply(tree);
    }
  }

  record Delete(String name, boolean skipTrash) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      var _ = require(tree.files(), name);
      return skipTrash ? tree.without(name) : tree.moveToTrash(name);
    }
  }

  record Restore(String name) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      SortedMap<String, Content> trash = new TreeMap<>(tree.trash());
      Content content = require(trash, name);
      trash.remove(name);
      return clear(tree, name, IfExists.FAIL).with(name, content).withTrash(trash);
    }
  }

  record PurgeEntry(String name) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      SortedMap<String, Content> trash = new TreeMap<>(tree.trash());
      trash.remove(name);
      return tree.withTrash(trash);
    }
  }

  record EmptyTrash() implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.withTrash(new TreeMap<>());
    }
  }

  record SetQuota(Quota quota) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.withQuota(quota);
    }
  }

  record SetXattrs(String name, Xattrs added) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      Content content = require(tree.files(), name);
      return tree.with(name, content.withXattrs(content.xattrs().withAll(added)));
    }
  }

  record RemoveXattr(String name, String key) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      Content content = require(tree.files(), name);
      if (!content.xattrs().names().contains(key)) {
        throw new LeaseFsException(ErrorCode.NOT_FOUND, key);
      }
      return tree.with(name, content.withXattrs(content.xattrs().without(key)));
    }
  }

  record Clone(String source, String target) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return clear(tree, target, IfExists.FAIL).with(target, require(tree.files(), source));
    }
  }

  record CreateSnapshot(String name) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.withSnapshot(name, tree.files());
    }
  }

  record DeleteSnapshot(String name) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.withoutSnapshot(name);
    }
  }

  record RenameSnapshot(String from, String to) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.withoutSnapshot(from).withSnapshot(to, tree.snapshot(from));
    }
  }

  /** The model leaves out the former entries, which go to the trash. */
  record RestoreSnapshot(String name) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      return tree.withFiles(tree.snapshot(name));
    }
  }

  /** A request that must fail for a reason that the tree does not hold, such as a mode. */
  record Refused(String what, ErrorCode code) implements Operation {
    @Override
    public Tree apply(Tree tree) {
      throw new LeaseFsException(code, what);
    }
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
