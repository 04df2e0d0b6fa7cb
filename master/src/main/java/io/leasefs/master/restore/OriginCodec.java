package io.leasefs.master.restore;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.RewriteOrigins;
import io.leasefs.master.state.format.VarintBuffer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The format of an {@link Origin}. Numbers are varints. {@link RewriteOrigins} has that of a claim.
 *
 * <pre>
 * origin  = place | 3 data parity index coded* crc32c
 * place   = 0 | 1 | 2 offset                      unknown, rewrite or copy, in the replica's file
 * coded   = handle:ordinal version:ordinal firstSerial serial length checksum file:ordinal place
 * ordinal = generation index
 * </pre>
 */
final class OriginCodec {
  private static final int UNKNOWN = 0;
  private static final int REWRITE = 1;
  private static final int COPY = 2;
  private static final int PARITY = 3;

  private OriginCodec() {}

  /** A stripe with too many large numbers omits the origins of its data, or else all. */
  static ChunkOrigin encode(Origin origin) {
    byte[] bytes = toBytes(origin);
    if (bytes.length > ChunkOrigin.MAX_BYTES && origin instanceof Origin.Parity parity) {
      List<Origin.Coded> data = parity.data().stream().map(Origin.Coded::withoutOrigin).toList();
      bytes = toBytes(new Origin.Parity(parity.scheme(), parity.index(), data));
    }
    return bytes[0] == UNKNOWN || bytes.length > ChunkOrigin.MAX_BYTES
        ? ChunkOrigin.NONE
        : ChunkOrigin.of(bytes);
  }

  static Origin decode(ChunkSpec spec) {
    byte[] bytes = spec.origin().toBytes();
    if (bytes.length == 0) {
      return Origin.UNKNOWN;
    }
    Optional<Identity> writer = RewriteOrigins.writer(spec.origin());
    if (writer.isPresent()) {
      return new Origin.Claim(new Origin.Rewrite(spec.file()), writer.get());
    }
    VarintBuffer in = new VarintBuffer(bytes);
    try {
      Origin origin = bytes[0] == PARITY ? readParity(in) : readPlace(in, spec.file());
      // This compares the checksum too.
      return Arrays.equals(toBytes(origin), bytes) ? origin : Origin.UNKNOWN;
    } catch (IndexOutOfBoundsException | IllegalArgumentException | LeaseFsException corrupt) {
      return Origin.UNKNOWN;
    }
  }

  private static byte[] toBytes(Origin origin) {
    VarintBuffer out = new VarintBuffer(16);
    write(out, origin);
    return out.take();
  }

  private static void write(VarintBuffer out, Origin origin) {
    switch (origin) {
      case Origin.Unknown _, Origin.Claim _ -> out.write(UNKNOWN);
      case Origin.Rewrite _ -> out.write(REWRITE);
      case Origin.Copy copy -> {
        out.write(COPY);
        out.write(copy.offset());
      }
      case Origin.Parity parity -> writeParity(out, parity);
    }
  }

  private static void writeParity(VarintBuffer out, Origin.Parity parity) {
    out.write(PARITY);
    out.write(parity.scheme().data());
    out.write(parity.scheme().parity());
    out.write(parity.index());
    for (Origin.Coded coded : parity.data()) {
      writeOrdinal(out, coded.chunk().value());
      writeOrdinal(out, coded.version());
      out.write(coded.firstSerial());
      out.write(coded.seal().serial());
      out.write(coded.seal().lengthBytes());
      out.writeSigned(coded.seal().checksum());
      writeOrdinal(
          out, coded.origin() instanceof Origin.Replacement known ? known.file().value() : 0);
      write(out, coded.origin());
    }
    byte[] fields = out.take();
    out.copy(fields, 0, fields.length);
    out.writeSigned(Crc32c.of(ByteBuffer.wrap(fields)));
  }

  private static Origin readPlace(VarintBuffer in, FileId file) {
    return switch ((int) in.read()) {
      case REWRITE -> new Origin.Rewrite(file);
      case COPY -> new Origin.Copy(file, in.read());
      default -> Origin.UNKNOWN;
    };
  }

  private static Origin readParity(VarintBuffer in) {
    in.skip(1);
    ErasureScheme scheme = new ErasureScheme((int) in.read(), (int) in.read());
    int index = (int) in.read();
    List<Origin.Coded> data = new ArrayList<>();
    while (data.size() < scheme.data()) {
      data.add(
          new Origin.Coded(
              new ChunkHandle(readOrdinal(in)),
              readOrdinal(in),
              in.read(),
              new ChunkSeal(in.read(), in.read(), (int) in.readSigned()),
              readPlace(in, new FileId(readOrdinal(in)))));
    }
    return new Origin.Parity(scheme, index, data);
  }

  private static void writeOrdinal(VarintBuffer out, long ordinal) {
    out.write(Ordinal.generation(ordinal));
    out.write(Ordinal.index(ordinal));
  }

  private static long readOrdinal(VarintBuffer in) {
    return Ordinal.of((int) in.read(), in.read());
  }
}
