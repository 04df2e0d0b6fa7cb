package io.leasefs.simulator.workload;

import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;

/** Knows the writes to some files, and so when those files can have had a given content. */
interface FileModel {
  /**
   * Narrows an interval to the part in which the file can have had this content. That is all of it
   * for a file that this model does not know.
   */
  Interval whenHeld(FileStatus file, ByteBuffer content, Interval possible);
}
