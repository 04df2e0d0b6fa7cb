package io.leasefs.common.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.FilePath;

/** The cluster and the path that a file or directory on a mount has. */
@Internal
public record MountedPath(String clusterId, FilePath path) {
  /** The unlisted extended attribute in which a mount shows it, as {@code ID:PATH}. */
  public static final String XATTR = "user.leasefs.path";

  public static MountedPath decode(byte[] value) {
    String text = new String(value, UTF_8);
    int colon = text.indexOf(":/");
    return new MountedPath(
        text.substring(0, Math.max(0, colon)), new FilePath(text.substring(colon + 1)));
  }

  public byte[] encode() {
    return (clusterId + ":" + path).getBytes(UTF_8);
  }
}
