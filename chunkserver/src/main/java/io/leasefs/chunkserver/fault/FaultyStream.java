package io.leasefs.chunkserver.fault;

import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Applies partitions and delays to one bidirectional stream. Delayed messages keep their order.
 * Once a message is dropped in either direction, all delayed and later messages are dropped too,
 * and the stream is reset when the partition heals.
 */
final class FaultyStream {
  private final Faults faults;
  private final Supplier<String> party;
  private final Consumer<String> broken;
  private final Runnable healListener = this::healed;
  private final DelayedMessages out;
  private final DelayedMessages in;
  private volatile boolean lost;
  private volatile boolean ended;

  FaultyStream(FaultyNetwork network, Supplier<String> party, Consumer<String> broken) {
    this.faults = network.faults();
    this.party = party;
    this.broken = broken;
    this.out = network.delayedMessages(() -> faults.delayToNanos(party.get()));
    this.in = network.delayedMessages(() -> faults.delayFromNanos(party.get()));
    faults.onHeal(healListener);
  }

  /** Delivers, delays or drops an outgoing message of this size. */
  void send(long bytes, Runnable delivery) {
    send(bytes, delivery, () -> delivery);
  }

  /**
   * Delivers, delays or drops an outgoing message whose buffer the caller will reuse.
   *
   * @param kept copies the message for delayed delivery
   */
  void send(long bytes, Runnable delivery, Supplier<Runnable> kept) {
    if (allowsOutgoing() && !out.holds(bytes, () -> arrival(kept.get()))) {
      delivery.run();
    }
  }

  private Runnable arrival(Runnable delivery) {
    return () -> {
      if (allowsOutgoing()) {
        delivery.run();
      }
    };
  }

  /** Delivers, delays or drops an incoming message of this size. */
  void receive(long bytes, Runnable delivery) {
    receive(bytes, delivery, () -> {});
  }

  /**
   * Delivers, delays or drops an incoming message.
   *
   * @param loss runs if the message is dropped
   */
  void receive(long bytes, Runnable delivery, Runnable loss) {
    if (!allowsIncoming()) {
      loss.run();
      return;
    }
    Runnable arrival =
        () -> {
          if (allowsIncoming()) {
            delivery.run();
          } else {
            loss.run();
          }
        };
    if (!in.holds(bytes, () -> arrival)) {
      delivery.run();
    }
  }

  /** The queue of delayed outgoing messages. */
  DelayedMessages out() {
    return out;
  }

  /** The queue of delayed incoming messages. */
  DelayedMessages in() {
    return in;
  }

  private boolean allowsOutgoing() {
    lost |= faults.dropsTo(party.get());
    return !lost && !ended;
  }

  private boolean allowsIncoming() {
    lost |= faults.dropsFrom(party.get());
    return !lost && !ended;
  }

  /**
   * Ends the stream. Returns false if a message was dropped, in which case the other side must not
   * learn of the end either.
   */
  boolean end() {
    ended = true;
    faults.forget(healListener);
    return !lost;
  }

  private void healed() {
    if (lost && !ended && !faults.isCut(party.get())) {
      boolean _ = end();
      broken.accept("reset: the line was cut");
    }
  }
}
