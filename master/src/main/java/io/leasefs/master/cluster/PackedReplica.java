package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.master.state.format.VarintBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A replica report in the in-memory form of {@link ReplicaMap}. The encoding is lossless. Replicas
 * of one chunk that agree, as sealed ones do, share one body.
 */
final class PackedReplica {
  private static final ReplicaState[] STATES = ReplicaState.values();
  private static final Durability[] DURABILITIES = Durability.values();
  private static final int HAS_SEAL = 1;
  private static final int REPAIRABLE = 2;
  private static final int CONDEMNED = 4;
  private static final int FLAG_BITS = 3;

  /** Capacities are usually whole mebibytes, which rotate to small numbers. */
  private static final int CAPACITY_ROTATION = 20;

  /** Stands for the server and disk. */
  final int location;

  private final long replicaMinusHandle;
  private final byte[] body;

  private PackedReplica(int location, long replicaMinusHandle, byte[] body) {
    this.location = location;
    this.replicaMinusHandle = replicaMinusHandle;
    this.body = body;
  }

  @SuppressWarnings("EnumOrdinal") // never stored or sent
  static PackedReplica of(int location, ReplicaReport report) {
    ChunkSpec spec = report.spec();
    long handle = spec.handle().value();
    int kind = spec.durability().ordinal() * STATES.length + report.state().ordinal();
    VarintBuffer out = new VarintBuffer(40);
    out.write(
        (kind << FLAG_BITS)
            | (report.seal().isPresent() ? HAS_SEAL : 0)
            | (report.mendable() ? REPAIRABLE : 0)
            | (report.condemned() ? CONDEMNED : 0));
    out.writeSigned(spec.file().value() - handle);
    out.write(Long.rotateRight(spec.capacityBytes(), CAPACITY_ROTATION));
    out.write(report.accepted());
    out.writeSigned(report.promised() - report.accepted());
    out.write(report.lastSerial());
    out.write(report.lastSerial() - report.committedSerial());
    out.write(report.lengthBytes());
    if (report.seal().isPresent()) {
      ChunkSeal seal = report.seal().get();
      out.write(report.lastSerial() - seal.serial());
      out.write(report.lengthBytes() - seal.lengthBytes());
      out.writeSigned(seal.checksum());
    }
    if (!spec.origin().isEmpty()) {
      out.writeBytes(spec.origin().toBytes());
    }
    return new PackedReplica(location, report.replica().value() - handle, out.take());
  }

  ReplicaReport unpack(ChunkHandle chunk, DiskId disk) {
    VarintBuffer in = new VarintBuffer(body);
    int flags = (int) in.read();
    int kind = flags >> FLAG_BITS;
    FileId file = new FileId(chunk.value() + in.readSigned());
    long capacity = Long.rotateLeft(in.read(), CAPACITY_ROTATION);
    long accepted = in.read();
    long promised = accepted + in.readSigned();
    long lastSerial = in.read();
    long committedSerial = lastSerial - in.read();
    long length = in.read();
    Optional<ChunkSeal> seal =
        (flags & HAS_SEAL) == 0
            ? Optional.empty()
            : Optional.of(
                new ChunkSeal(lastSerial - in.read(), length - in.read(), (int) in.readSigned()));
    ChunkOrigin origin = in.hasRemaining() ? ChunkOrigin.of(in.readBytes()) : ChunkOrigin.NONE;
    return new ReplicaReport(
        new ChunkSpec(chunk, file, capacity, DURABILITIES[kind / STATES.length], origin),
        new ReplicaId(chunk.value() + replicaMinusHandle),
        disk,
        STATES[kind % STATES.length],
        promised,
        accepted,
        lastSerial,
        committedSerial,
        length,
        seal,
        (flags & REPAIRABLE) != 0,
        (flags & CONDEMNED) != 0);
  }

  /** Encodes the replicas of one chunk. Two bits per replica say which parts are present. */
  static byte[] join(List<PackedReplica> replicas) {
    VarintBuffer out = new VarintBuffer(48);
    byte[] previousBody = {};
    for (PackedReplica replica : replicas) {
      boolean ownId = replica.replicaMinusHandle != 0;
      boolean ownBody = !Arrays.equals(replica.body, previousBody);
      out.write(((long) replica.location << 2) | (ownId ? 2 : 0) | (ownBody ? 1 : 0));
      if (ownId) {
        out.writeSigned(replica.replicaMinusHandle);
      }
      if (ownBody) {
        out.writeBytes(replica.body);
      }
      previousBody = replica.body;
    }
    return out.take();
  }

  /** The inverse of {@link #join}. The caller may modify the list. */
  static List<PackedReplica> split(byte @Nullable [] joined) {
    List<PackedReplica> replicas = new ArrayList<>(4);
    if (joined != null) {
      VarintBuffer in = new VarintBuffer(joined);
      while (in.hasRemaining()) {
        long head = in.read();
        long id = (head & 2) != 0 ? in.readSigned() : 0;
        byte[] body = (head & 1) != 0 ? in.readBytes() : replicas.getLast().body;
        replicas.add(new PackedReplica((int) (head >> 2), id, body));
      }
    }
    return replicas;
  }
}
