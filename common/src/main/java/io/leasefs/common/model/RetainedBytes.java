package io.leasefs.common.model;

/**
 * The bytes that are stored for a directory although its files no longer contain them. They are
 * counted before replication.
 *
 * @param trashBytes the length of what was moved from the directory to the trash
 * @param snapshotBytes what only the snapshots of the directory and its subdirectories contain
 * @param openBytes the length of permanently deleted data that a client may still use
 */
public record RetainedBytes(long trashBytes, long snapshotBytes, long openBytes) {
  public long totalBytes() {
    return trashBytes + snapshotBytes + openBytes;
  }
}
