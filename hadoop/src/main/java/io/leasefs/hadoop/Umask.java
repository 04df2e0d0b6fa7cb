package io.leasefs.hadoop;

import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.permission.FsPermission;
import org.jspecify.annotations.Nullable;

/** The configured umask. It is parsed only when it changes, since Hadoop's parser is slow. */
final class Umask {
  private record Parsed(String text, FsPermission mask) {}

  private volatile @Nullable Parsed last;

  FsPermission apply(FsPermission permission, Configuration conf) {
    String text = conf.get(FsPermission.UMASK_LABEL, "");
    Parsed parsed = last;
    if (parsed == null || !parsed.text().equals(text)) {
      parsed = new Parsed(text, FsPermission.getUMask(conf));
      last = parsed;
    }
    return permission.applyUMask(parsed.mask());
  }
}
