package io.leasefs.tools.torture;

import java.util.Map;

/**
 * Reads the cluster's files through an interface other than the Java client. Paths are those of the
 * cluster, and failures are translated to the client's errors. Thread-safe.
 */
interface FileView {
  String name();

  /** Whether a request would start at once. */
  boolean isServing();

  /** A clock that stops while an injected fault keeps its process from serving. */
  long servingNanos();

  /** The lengths of a directory's files, by name. It must have no directory but the usual one. */
  Map<String, Long> list(String directory);

  long length(String path);

  Content read(String path);
}
