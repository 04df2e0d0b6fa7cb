package io.leasefs.master.state.chunk;

import io.leasefs.common.api.Erasure;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.master.state.format.RecordPages;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The stripes, at about ten bytes per member. Each member has a record with its distance from the
 * stripe's id, and the id's record continues with the stripe. A checkpoint stores the records as
 * they are in memory.
 */
public final class StripeTable {
  private final RecordPages records = new RecordPages();
  private long size;
  private long dissolving;
  private long dissolvingBytes;
  private long dataBytes;
  private long parityBytes;

  StripeTable() {}

  /** The stripe that has this member. */
  public Optional<Stripe> of(ChunkHandle member) {
    RecordPages.Cursor record = size == 0 ? null : records.get(member.value());
    if (record == null) {
      return Optional.empty();
    }
    long id = member.value() + record.number();
    RecordPages.Cursor first = records.get(id);
    if (first == null || first.number() != 0) {
      throw new IllegalStateException("chunk " + member + " is in an unknown stripe");
    }
    return Optional.of(decode(first));
  }

  private static Stripe decode(RecordPages.Cursor record) {
    ErasureScheme scheme = scheme(record.number(), record.number());
    List<ChunkHandle> members = new ArrayList<>();
    for (int i = 0; i < scheme.width(); i++) {
      members.add(new ChunkHandle(record.key() + record.number()));
    }
    return new Stripe(scheme, members, record.number(), record.number(), record.number() != 0);
  }

  private static ErasureScheme scheme(long data, long parity) {
    try {
      return new ErasureScheme((int) data, (int) parity);
    } catch (LeaseFsException e) {
      throw new IllegalStateException("the record of a stripe is invalid", e);
    }
  }

  /** The part of its stripe's parity that counts towards a data chunk of this length. */
  long parityShare(ChunkHandle member, long lengthBytes) {
    Stripe stripe = of(member).orElse(null);
    return stripe == null
        ? 0
        : stripe.parityBytes() * lengthBytes / Math.max(1, stripe.dataBytes());
  }

  void put(Stripe stripe) {
    of(stripe.id()).ifPresent(old -> count(old, -1));
    for (ChunkHandle member : stripe.members()) {
      StateSink sink = new StateSink();
      sink.number(stripe.id().value() - member.value());
      if (member.equals(stripe.id())) {
        sink.number(stripe.scheme().data());
        sink.number(stripe.scheme().parity());
        stripe.members().forEach(one -> sink.number(one.value() - member.value()));
        sink.number(stripe.dataBytes());
        sink.number(stripe.longestBytes());
        sink.flag(stripe.dissolving());
      }
      records.put(member.value(), sink.drain());
    }
    count(stripe, 1);
  }

  void remove(Stripe stripe) {
    stripe.members().forEach(member -> records.remove(member.value()));
    count(stripe, -1);
  }

  private void count(Stripe stripe, int sign) {
    size += sign;
    dissolving += stripe.dissolving() ? sign : 0;
    dissolvingBytes += stripe.dissolving() ? sign * stripe.dataBytes() : 0;
    dataBytes += sign * stripe.dataBytes();
    parityBytes += sign * stripe.parityBytes();
  }

  /** The length of the data in the stripes that are being dissolved. */
  public long dissolvingBytes() {
    return dissolvingBytes;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /** Adds the logged totals to those that only the leader knows. */
  public Erasure.Totals totals(long degraded, long encoding, long waitingBytes) {
    return new Erasure.Totals(
        size, degraded, encoding + dissolving, dataBytes, parityBytes, waitingBytes);
  }

  void forEach(Consumer<Stripe> visitor) {
    records.scan(
        Long.MIN_VALUE,
        record -> {
          if (record.number() == 0) {
            visitor.accept(decode(record));
          }
          return true;
        });
  }

  void capture(StateSnapshot snapshot) {
    records.capture(snapshot);
  }

  void read(StateSource source) {
    if (source.format() >= 9) {
      records.read(source);
      forEach(stripe -> count(stripe, 1));
    }
  }
}
