package io.leasefs.master.state.inode;

import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.format.TimesCodec;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The attributes that few inodes have. Only operations that older masters refuse add them, so all
 * masters of a group agree on them even if they were upgraded at different points of the log.
 *
 * @param contentVersion 0, or the ordinal at which the file was last opened for writing or
 *     concatenated, or {@link #DERIVED}
 */
public record InodeExtras(
    long contentVersion, Optional<String> linkTarget, Xattrs xattrs, ExactTimes times) {
  /** The inode has only times here, and its content version is that of an inode without extras. */
  public static final long DERIVED = -1;

  static final InodeExtras EMPTY =
      new InodeExtras(DERIVED, Optional.empty(), Xattrs.NONE, ExactTimes.NONE);

  void write(StateSink sink) {
    sink.number(contentVersion);
    sink.text(linkTarget.orElse(""));
    // A negative count means that each attribute is followed by whether it is approved.
    boolean approvals = xattrs.names().stream().anyMatch(xattrs::isApproved);
    sink.number(approvals ? -xattrs.names().size() : xattrs.names().size());
    for (String name : xattrs.names()) {
      sink.text(name);
      sink.bytes(xattrs.get(name).orElseThrow());
      if (approvals) {
        sink.flag(xattrs.isApproved(name));
      }
    }
    TimesCodec.write(sink, times);
  }

  static InodeExtras read(StateSource source) {
    long contentVersion = source.number();
    Optional<String> linkTarget = Optional.of(source.text()).filter(text -> !text.isEmpty());
    Map<String, byte[]> xattrs = new TreeMap<>();
    Set<String> approved = new TreeSet<>();
    long count = source.number();
    for (long left = Math.abs(count); left > 0; left--) {
      String name = source.text();
      xattrs.put(name, source.bytes());
      if (count < 0 && source.flag()) {
        approved.add(name);
      }
    }
    return new InodeExtras(
        contentVersion,
        linkTarget,
        Xattrs.copyOf(xattrs).approving(approved::contains),
        TimesCodec.read(source));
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
    return new InodeExtras(
        Math.max(0, contentVersion),
        linkTarget,
        Xattrs.copyOf(copies).approving(changed::isApproved),
        times);
  }

  /** Returns null if nothing is left to store. */
  public @Nullable InodeExtras withTimes(ExactTimes changed) {
    var extras = new InodeExtras(contentVersion, linkTarget, xattrs, changed);
    return extras.equals(EMPTY) ? null : extras;
  }
}
