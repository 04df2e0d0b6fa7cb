package io.leasefs.tools.torture;

import io.leasefs.client.CreateOptions;

/** Which chunk sizes the files of a run have. */
public enum ChunkSizes {
  /** So small that files of a few MiB have several chunks. */
  SMALL,

  /** The cluster's default. */
  DEFAULT;

  /** The options for a new file, whose chunks have this size if they are {@link #SMALL}. */
  public CreateOptions options(long smallBytes) {
    return this == SMALL ? CreateOptions.DEFAULT.withChunkBytes(smallBytes) : CreateOptions.DEFAULT;
  }
}
