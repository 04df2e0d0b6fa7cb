package io.leasefs.s3.store;

import java.util.OptionalLong;

/** The bytes of a new object or part, and the metadata that depends on them. */
public interface Content {
  /** The declared length. */
  OptionalLong length();

  /** Fills the buffer unless the content ends first. Returns the number of bytes. */
  int read(byte[] buffer);

  /** Verifies the content, all of which must have been read, and describes it. */
  ObjectMetadata verify();
}
