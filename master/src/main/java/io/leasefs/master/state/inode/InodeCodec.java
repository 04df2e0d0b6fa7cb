package io.leasefs.master.state.inode;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Quota;
import io.leasefs.master.state.format.DurabilityCodec;
import io.leasefs.master.state.format.ModeCodec;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Writes or reads the inodes of one checkpoint. Ids, times and attributes are stored relative to
 * the previous inode, so an instance serves one pass.
 */
public final class InodeCodec {
  private static final long NO_PARENT = -1;

  /** In the place of the number of chunks. */
  private static final long HARD_LINK = -1;

  /** In the number of a mode: the file has a version id. */
  private static final int NAMED = 1 << 17;

  /** In the place of the flag for a directory: {@link LostPositions} follow its quota. */
  private static final long WITH_LOSSES = 2;

  private long id;
  private long parentId;
  private long createdMillis;
  private InodeAttributes attributes = InodeAttributes.ofDirectory(0);

  public void write(StateSink sink, Inode inode) {
    long parent = inode.parent == null ? NO_PARENT : inode.parent.id;
    sink.number(inode.id - id);
    sink.number(parent - parentId);
    sink.bytes(inode.name);
    sink.number(inode.createdMillis - createdMillis);
    sink.number(inode.modifiedMillis - inode.createdMillis);
    InodeAttributes stored =
        inode instanceof Inode.Directory ? convertDirectory(inode.attributes) : inode.attributes;
    boolean newAttributes = !stored.equals(attributes);
    id = inode.id;
    parentId = parent;
    createdMillis = inode.createdMillis;
    attributes = stored;
    sink.flag(newAttributes);
    if (newAttributes) {
      ModeCodec.write(sink, attributes.mode() | (attributes.named() ? NAMED : 0), attributes.acl());
      sink.text(attributes.owner());
      sink.text(attributes.group());
      sink.number(attributes.replication());
      DurabilityCodec.write(sink, attributes.durability());
      sink.number(attributes.chunkBytes());
      sink.flag(attributes.sparse());
    }
    boolean withLosses =
        inode instanceof Inode.Directory one && !one.lost.equals(LostPositions.NONE);
    sink.number(withLosses ? WITH_LOSSES : inode instanceof Inode.Directory ? 1 : 0);
    switch (inode) {
      case Inode.Directory directory -> {
        sink.number(directory.usage.files());
        sink.number(directory.usage.folders());
        sink.number(directory.usage.lengthBytes());
        sink.number(directory.usage.storedBytes());
        sink.number(directory.usage.chunks());
        sink.number(directory.pathBytesBelow);
        sink.number(directory.quota.maxBytes());
        sink.number(directory.quota.maxFiles());
        sink.number(directory.quota.maxRetainedBytes());
        if (withLosses) {
          sink.number(directory.lost.below());
          sink.number(directory.lost.entries());
          sink.number(directory.lost.tree());
          sink.number(directory.lost.attributes());
        }
      }
      case Inode.Link link -> {
        sink.number(HARD_LINK);
        sink.number(link.file.id);
      }
      case Inode.File file -> {
        sink.number(file.chunks.size());
        for (int i = 0; i < file.chunks.size(); i++) {
          sink.number(file.chunks.value(i));
        }
      }
    }
    sink.number(inode.changedMillis - inode.createdMillis);
    sink.flag(inode.extras != null);
    if (inode.extras != null) {
      inode.extras.write(sink);
    }
  }

  /** Reads all inodes, including the root, into an empty table and links them. */
  public void readAll(StateSource source, InodeTable inodes, InodeTree tree) {
    if (source.format() < 3) {
      readFormat2(source, inodes, tree);
      return;
    }
    SharedValues values = new SharedValues();
    // An inode that was moved into a newer directory comes before its parent.
    List<Inode> early = new ArrayList<>();
    LongStream.Builder earlyParents = LongStream.builder();
    Inode.Directory parent = null;
    InodeTable.Loader loader = inodes.new Loader();
    for (long left = source.number(); left > 0; left--) {
      Inode inode = read(source, values, inodes);
      loader.add(inode);
      if (parentId != NO_PARENT) {
        tree.unlisted.linked(inode);
      }
      if (inode instanceof Inode.Link link) {
        tree.links.add(link);
      }
      if (parentId > id) {
        early.add(inode);
        earlyParents.add(parentId);
      } else if (parentId != NO_PARENT) {
        if (parent == null || parent.id != parentId) {
          parent = directory(inodes, parentId);
        }
        adopt(parent, inode);
      }
    }
    loader.finishPage();
    Iterator<Inode> children = early.iterator();
    earlyParents.build().forEachOrdered(key -> adopt(directory(inodes, key), children.next()));
  }

  /** Links without updating totals, which the checkpoint stores. */
  private static void adopt(Inode.Directory parent, Inode child) {
    if (child instanceof Inode.Directory) {
      for (Inode above = parent; above != null; above = above.parent) {
        checkState(above.id != child.id, "directory %s is below itself", child.id);
      }
    }
    parent.add(child);
    child.parent = parent;
  }

  private Inode read(StateSource source, SharedValues values, InodeTable inodes) {
    id += source.number();
    parentId += source.number();
    byte[] name = values.names.share(source.bytes());
    createdMillis += source.number();
    long modified = createdMillis + source.number();
    if (source.flag()) {
      ModeCodec.Permissions permissions = ModeCodec.read(source);
      attributes =
          values.attributes.share(
              new InodeAttributes(
                  permissions.mode(),
                  permissions.acl(),
                  values.texts.share(source.text()),
                  values.texts.share(source.text()),
                  (int) source.number(),
                  DurabilityCodec.read(source),
                  source.number(),
                  source.format() >= 8 && source.flag(),
                  (permissions.mode() & NAMED) != 0));
    }
    Inode inode;
    long type = source.number();
    if (type != 0) {
      Inode.Directory directory =
          new Inode.Directory(
              id, name, values.attributes.share(convertDirectory(attributes)), createdMillis);
      Usage usage =
          new Usage(
              source.number(), source.number(), source.number(), source.number(), source.number());
      // New directories share this value in a running master too.
      directory.usage = usage.equals(Inode.Directory.EMPTY) ? Inode.Directory.EMPTY : usage;
      directory.pathBytesBelow = (int) source.number();
      if (source.format() >= 5) {
        directory.quota = readQuota(source);
      }
      if (type == WITH_LOSSES && source.format() >= 14) {
        directory.lost =
            new LostPositions(source.number(), source.number(), source.number(), source.number());
      }
      inode = directory;
    } else {
      inode = readFileOrLink(source, name, values, inodes);
    }
    inode.setModified(modified);
    if (source.format() >= 6) {
      inode.changedMillis = createdMillis + source.number();
      inode.extras = source.flag() ? values.share(InodeExtras.read(source)) : null;
    }
    return inode;
  }

  /** A link has a higher id than its file, which has therefore been read. */
  private Inode readFileOrLink(
      StateSource source, byte[] name, SharedValues values, InodeTable inodes) {
    int count = (int) source.number();
    if (count == HARD_LINK && source.format() >= 8) {
      if (inodes.get(source.number()) instanceof Inode.File file && file.parent == null) {
        return new Inode.Link(id, name, file);
      }
      throw new IllegalStateException("link " + id + " has no file");
    }
    Inode.File file =
        readChunks(source, count, new Inode.File(id, name, attributes, createdMillis));
    file.chunks = values.chunks.share(file.chunks);
    return file;
  }

  /** Formats 1 and 2 store the root separately, parents before children, and no totals. */
  private static void readFormat2(StateSource source, InodeTable inodes, InodeTree tree) {
    long rootModified = source.number();
    Inode root =
        new Inode.Directory(0, new byte[0], InodeAttributes.ofDirectory((int) source.number()), 0);
    root.setModified(rootModified);
    inodes.add(root);
    for (long left = source.number(); left > 0; left--) {
      long id = source.number();
      long parent = source.number();
      byte[] name = source.bytes();
      int mode = (int) source.number();
      long created = source.number();
      long modified = source.number();
      Inode inode;
      if (source.flag()) {
        inode =
            new Inode.Directory(id, name, inodes.share(InodeAttributes.ofDirectory(mode)), created);
      } else {
        InodeAttributes attributes =
            InodeAttributes.ofFile(
                mode, (int) source.number(), DurabilityCodec.read(source), source.number());
        inode =
            readChunks(
                source,
                (int) source.number(),
                new Inode.File(id, name, inodes.share(attributes), created));
      }
      inode.setModified(modified);
      checkState(parent != id, "inode %s is its own parent", id);
      inodes.add(inode);
      if (parent != NO_PARENT) {
        tree.link(directory(inodes, parent), inode);
      }
    }
  }

  private static Quota readQuota(StateSource source) {
    long bytes = source.number();
    long files = source.number();
    long retained = source.format() >= 7 ? source.number() : Quota.UNLIMITED;
    checkState(Math.min(bytes, Math.min(files, retained)) >= Quota.UNLIMITED, "a negative quota");
    Quota quota = new Quota(bytes, files, retained);
    return quota.equals(Quota.NONE) ? Quota.NONE : quota;
  }

  /** Converts a directory's attributes to those that are stored, and back. */
  private static InodeAttributes convertDirectory(InodeAttributes directory) {
    Durability converted = DurabilityCodec.ofDirectory(directory.durability());
    return directory.withFileDefaults(directory.fileDefaults().withDurability(converted));
  }

  private static Inode.File readChunks(StateSource source, int count, Inode.File file) {
    // The list grows with the input, so a wrong count allocates little.
    while (file.chunks.size() < count) {
      long[] handles = new long[Math.min(count - file.chunks.size(), 1024)];
      for (int i = 0; i < handles.length; i++) {
        handles[i] = source.number();
        checkState(handles[i] >= 0, "file %s has a negative chunk handle", file.id);
      }
      file.chunks = file.chunks.plus(handles);
    }
    return file;
  }

  public static Inode.Directory directory(InodeTable inodes, long id) {
    if (inodes.get(id) instanceof Inode.Directory directory) {
      return directory;
    }
    throw new IllegalStateException("no directory with id " + id);
  }
}
