package io.leasefs.master.state.format;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import java.util.ArrayList;
import java.util.List;

/** Writes and reads a mode with its ACL. Without an ACL, that is only the mode's number. */
public final class ModeCodec {
  /** In the number of a mode: the access entries and the default entries follow. */
  private static final int HAS_ACL = 1 << 16;

  private static final List<Kind> KINDS =
      List.of(Kind.OWNER, Kind.USER, Kind.OWNING_GROUP, Kind.GROUP, Kind.MASK, Kind.OTHER);

  private ModeCodec() {}

  /** What {@link #write} wrote. */
  public record Permissions(int mode, Acl acl) {}

  public static void write(StateSink sink, int mode, Acl acl) {
    sink.number(acl.isEmpty() ? mode : mode | HAS_ACL);
    if (!acl.isEmpty()) {
      write(sink, acl.access());
      write(sink, acl.defaults());
    }
  }

  private static void write(StateSink sink, List<AclEntry> entries) {
    sink.number(entries.size());
    for (AclEntry entry : entries) {
      sink.number((KINDS.indexOf(entry.kind()) << 3) | entry.permissions());
      if (entry.kind().isNamed()) {
        sink.text(entry.name());
      }
    }
  }

  public static Permissions read(StateSource source) {
    int mode = (int) source.number();
    return source.format() < 13 || (mode & HAS_ACL) == 0
        ? new Permissions(mode, Acl.NONE)
        : new Permissions(
            mode & ~HAS_ACL, SharedAcls.share(new Acl(readEntries(source), readEntries(source))));
  }

  private static List<AclEntry> readEntries(StateSource source) {
    List<AclEntry> entries = new ArrayList<>();
    for (long left = source.number(); left > 0; left--) {
      long code = source.number();
      if (code < 0 || code >> 3 >= KINDS.size() || entries.size() == Acl.MAX_ENTRIES) {
        throw new IllegalStateException("an invalid ACL entry");
      }
      Kind kind = KINDS.get((int) code >> 3);
      entries.add(new AclEntry(kind, kind.isNamed() ? source.text() : "", (int) code & 7));
    }
    return entries;
  }
}
