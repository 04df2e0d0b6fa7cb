package io.leasefs.master.state.namespace;

import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The attributes that few inodes have. Only operations that older masters refuse add them, so all
 * masters of a group agree on them even if they were upgraded at different points of the log.
 *
 * @param contentVersion 0, or the ordinal at which the file was last opened for writing or
 *     concatenated
 */
public record InodeExtras(long contentVersion, Optional<String> linkTarget, Xattrs xattrs) {
  static final InodeExtras EMPTY = new InodeExtras(0, Optional.empty(), Xattrs.NONE);

  void write(StateSink sink) {
    sink.number(contentVersion);
    sink.text(linkTarget.orElse(""));
    sink.number(xattrs.names().size());
    for (String name : xattrs.names()) {
      sink.text(name);
      sink.bytes(xattrs.get(name).orElseThrow());
    }
  }

  static InodeExtras read(StateSource source) {
    long contentVersion = source.number();
    Optional<String> linkTarget = Optional.of(source.text()).filter(text -> !text.isEmpty());
    Map<String, byte[]> xattrs = new TreeMap<>();
    for (long left = source.number(); left > 0; left--) {
      xattrs.put(source.text(), source.bytes());
    }
    return new InodeExtras(contentVersion, linkTarget, Xattrs.copyOf(xattrs));
  }

  /**
   * Copies the attributes completely. Loading shares only sets that are equal as a whole, so a
   * changed clone must not share the unchanged ones with its source either.
   */
  InodeExtras withXattrs(Xattrs changed) {
    Map<String, byte[]> copies = new TreeMap<>();
    for (String name : changed.names()) {
      copies.put(new String(name.toCharArray()), changed.get(name).orElseThrow());
    }
    return new InodeExtras(contentVersion, linkTarget, Xattrs.copyOf(copies));
  }
}
