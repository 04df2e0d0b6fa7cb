package io.leasefs.fuse.fs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Xattrs;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import java.util.List;

/**
 * The extended attributes that programs see: those named {@code user.*}. Others are refused without
 * a request, because the kernel asks for {@code security.capability} at every write.
 */
final class ExtendedAttributes {
  private static final String PREFIX = "user.";

  private final LeaseFs fs;
  private final NamespaceClient namespace;
  private final Lookups lookups;

  ExtendedAttributes(LeaseFs fs, Lookups lookups) {
    this.fs = fs;
    this.namespace = InternalAccess.namespace(fs);
    this.lookups = lookups;
  }

  byte[] get(Inode inode, String name) {
    check(name);
    if (name.equals(ClusterFileSystem.LOOKUPS_XATTR)) {
      return Long.toString(fs.cacheStatistics().misses()).getBytes(UTF_8);
    }
    return of(inode).get(name).orElseThrow(Errno.ENODATA::exception);
  }

  List<String> list(Inode inode) {
    return of(inode).names().stream().filter(name -> name.startsWith(PREFIX)).toList();
  }

  void set(Inode inode, String name, byte[] value, Operations.XattrMode mode) {
    check(name);
    boolean mayCreate = mode != Operations.XattrMode.REPLACE;
    boolean mayReplace = mode != Operations.XattrMode.CREATE;
    var change = new PathChange.SetXattr(Xattrs.NONE.with(name, value), mayCreate, mayReplace);
    Waits.change(namespace.change(inode.id, inode.path, List.of(change)));
  }

  void remove(Inode inode, String name) {
    check(name);
    Waits.change(namespace.change(inode.id, inode.path, List.of(new PathChange.RemoveXattr(name))));
  }

  private Xattrs of(Inode inode) {
    return lookups.status(inode).details().xattrs();
  }

  private static void check(String name) {
    if (!name.startsWith(PREFIX)) {
      throw Errno.EOPNOTSUPP.exception();
    }
  }
}
