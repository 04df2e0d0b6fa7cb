package io.leasefs.client.copy;

import io.leasefs.client.FileChecksum;
import io.leasefs.client.FileReader;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.FilterInputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Reads a file from its beginning, and fails at its end if bytes that it has returned were
 * overwritten meanwhile. A file that only grows can be read. Only holes may be skipped. Not
 * thread-safe.
 */
public final class ConsistentInput extends FilterInputStream {
  private final LeaseFs client;
  private final FileReader reader;
  private final CRC32C sinceHole = new CRC32C();
  private FileChecksum upToHole = new FileChecksum(0, 0);
  private long position;
  private boolean verified;

  /** Closing the stream closes the reader. */
  public ConsistentInput(LeaseFs client, FileReader reader) {
    super(reader.stream());
    this.client = client;
    this.reader = reader;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] bytes, int from, int length) throws IOException {
    int count = in.read(bytes, from, length);
    if (count >= 0) {
      sinceHole.update(bytes, from, count);
      position += count;
    } else if (!verified) {
      verify();
      verified = true;
    }
    return count;
  }

  @Override
  public long skip(long bytes) throws IOException {
    long zeros = in.skip(bytes);
    int crc = Crc32c.combine(checksum().crc32c(), Crc32c.ofZeros(zeros), zeros);
    position += zeros;
    upToHole = new FileChecksum(position, crc);
    sinceHole.reset();
    return zeros;
  }

  private FileChecksum checksum() {
    long bytes = position - upToHole.lengthBytes();
    return new FileChecksum(
        position, Crc32c.combine(upToHole.crc32c(), (int) sinceHole.getValue(), bytes));
  }

  /** A file that has been replaced may be out of reach, and counts as it was when it was opened. */
  private void verify() {
    boolean unchanged =
        isOneKnownChunk()
            || Tolerated.get(this::isUnchanged, ErrorCode.NOT_FOUND, ErrorCode.PERMISSION)
                .orElseGet(() -> reader.status().openWriters() == 0);
    if (!unchanged) {
      throw LeaseFsException.at(
              reader.path().text(), ErrorCode.FILE_IN_USE, "changed while it was being read")
          .hinting("try again when it is complete, or copy it from a snapshot");
    }
  }

  /** Spares most files the request to the master. */
  private boolean isOneKnownChunk() {
    return position == reader.status().lengthBytes()
        && (position == 0
            || InternalAccess.firstChunkChecksum(reader).equals(Optional.of(checksum())));
  }

  /** The master does not see writes, so only a checksum can tell if the file has had a writer. */
  private boolean isUnchanged() {
    String byId = FilePath.ofId(reader.file()).text();
    FileDetails before = reader.status().details();
    FileStatus now = client.stat(byId);
    return (before.contentVersion() != FileDetails.UNSETTLED
            && before.contentVersion() == now.details().contentVersion()
            && before.changedMillis() == now.details().changedMillis())
        || client.checksum(byId, position).equals(checksum());
  }
}
