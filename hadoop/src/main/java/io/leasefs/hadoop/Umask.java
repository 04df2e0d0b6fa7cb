package io.leasefs.hadoop;

import io.leasefs.common.model.FileMode;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.permission.FsPermission;
import org.jspecify.annotations.Nullable;

/** The configured umask. It is parsed only when it changes, since Hadoop's parser is slow. */
final class Umask {
  private record Parsed(String text, FsPermission mask) {}

  private volatile @Nullable Parsed last;

  /** The mode for a creation. Hadoop may already have applied a umask to the permission. */
  static int creationMode(FsPermission permission) {
    FsPermission unmasked = permission.getUnmasked();
    return unmasked == null
        ? permission.toShort()
        : FileMode.withUmask(unmasked.toShort(), ~permission.toShort());
  }

  /** Like {@link #creationMode}, and adds this umask. */
  int apply(FsPermission permission, Configuration conf) {
    String text = conf.get(FsPermission.UMASK_LABEL, "");
    Parsed parsed = last;
    if (parsed == null || !parsed.text().equals(text)) {
      parsed = new Parsed(text, FsPermission.getUMask(conf));
      last = parsed;
    }
    int mode = creationMode(permission);
    return FileMode.withUmask(mode, ~FileMode.afterUmask(mode) | parsed.mask().toShort());
  }
}
