package io.leasefs.client.small;

import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The whole content of a small file.
 *
 * @param file empty if the commit creates the file
 */
record Upload(
    Optional<FileId> file,
    int replication,
    long chunkBytes,
    Durability durability,
    ByteBuffer content,
    int checksum) {}
