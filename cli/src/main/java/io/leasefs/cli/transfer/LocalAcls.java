package io.leasefs.cli.transfer;

import static io.leasefs.server.linux.AclAttribute.ACCESS;
import static io.leasefs.server.linux.AclAttribute.DEFAULT;
import static io.leasefs.server.linux.AclAttribute.NO_ID;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.server.linux.AclAttribute;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** The ACLs of local files, which Linux keeps in two extended attributes. */
final class LocalAcls {
  private LocalAcls() {}

  /** Fails with INVALID_ARGUMENT if it is longer than the cluster allows. */
  static Acl of(Map<String, byte[]> xattrs) {
    return of(xattrs, UnaryOperator.identity());
  }

  /** An ACL that means the same to {@link Acl#narrow}, and names one user and one group at most. */
  static Acl summaryOf(Map<String, byte[]> xattrs) {
    return of(xattrs, LocalAcls::merged);
  }

  private static Acl of(Map<String, byte[]> xattrs, UnaryOperator<List<AclEntry>> shorten) {
    return new Acl(shorten.apply(parse(xattrs, ACCESS)), shorten.apply(parse(xattrs, DEFAULT)));
  }

  private static List<AclEntry> parse(Map<String, byte[]> xattrs, String attribute) {
    return AclAttribute.decode(xattrs.getOrDefault(attribute, new byte[0]))
        .orElseThrow(() -> LeaseFsException.invalid("the attribute " + attribute + " is malformed"))
        .stream()
        .map(entry -> new AclEntry(entry.kind(), nameOf(entry), entry.permissions()))
        .toList();
  }

  private static String nameOf(AclAttribute.Entry entry) {
    return entry.kind().isNamed() ? AccountTable.of(entry.kind()).nameOf(entry.id()) : "";
  }

  /** The name is that of no account, so the result cannot be given to a file. */
  private static List<AclEntry> merged(List<AclEntry> entries) {
    Map<Kind, Integer> granted = new EnumMap<>(Kind.class);
    entries.forEach(entry -> granted.merge(entry.kind(), entry.permissions(), (a, b) -> a & b));
    String several = Integer.toUnsignedString(NO_ID);
    return granted.entrySet().stream()
        .map(it -> new AclEntry(it.getKey(), it.getKey().isNamed() ? several : "", it.getValue()))
        .toList();
  }

  /** Replaces the lists that differ. */
  static void change(Path path, Acl present, Acl wanted) throws FileSystemException {
    change(path, ACCESS, present.access(), wanted.access());
    change(path, DEFAULT, present.defaults(), wanted.defaults());
  }

  private static void change(
      Path path, String attribute, List<AclEntry> present, List<AclEntry> wanted)
      throws FileSystemException {
    if (wanted.equals(present)) {
      return;
    }
    if (wanted.isEmpty()) {
      LocalXattrs.remove(path, attribute);
      return;
    }
    List<AclAttribute.Entry> entries =
        wanted.stream()
            .map(it -> new AclAttribute.Entry(it.kind(), idOf(it), it.permissions()))
            .toList();
    LocalXattrs.set(path, attribute, AclAttribute.encode(entries));
  }

  /** Linux refuses a named entry without an id. */
  private static int idOf(AclEntry entry) {
    return entry.kind().isNamed()
        ? AccountTable.of(entry.kind()).idOf(entry.name()).orElse(NO_ID)
        : NO_ID;
  }
}
