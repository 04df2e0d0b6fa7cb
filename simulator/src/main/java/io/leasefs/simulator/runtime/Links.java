package io.leasefs.simulator.runtime;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.edge.Scheduler.Cancellable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Divides the hosts' links among the transfers that use them, with max-min fairness.
 *
 * <p>That is the allocation which TCP approaches. There are no packets: rates change only when a
 * transfer begins or ends, so a message costs one event whatever its size.
 */
public final class Links {
  /** One direction of a host's link. */
  private static final class Link {
    private final Host host;

    /** Bytes per nanosecond that no transfer has been given. */
    private double spare;

    /** Transfers that {@link #allocate} has not given a rate yet. */
    private int unallocated;

    private boolean full;

    Link(Host host) {
      this.host = host;
    }

    Rates rates() {
      return requireNonNull(host.rates());
    }

    double share() {
      return spare / unallocated;
    }
  }

  private static final class Transfer {
    private final List<Link> path;
    private final String what;
    private final int bytes;
    private final Runnable done;
    private double left;
    private double bytesPerNano;

    Transfer(List<Link> path, String what, int bytes, Runnable done) {
      this.path = path;
      this.what = what;
      this.bytes = bytes;
      this.done = done;
      this.left = bytes;
    }
  }

  private final EventLoop loop;
  private final Map<Host, Link> outgoing = new HashMap<>();
  private final Map<Host, Link> incoming = new HashMap<>();
  private final List<Transfer> transfers = new ArrayList<>();
  private final Map<String, Long> sentBytes = new TreeMap<>();
  private Cancellable nextEnd = () -> {};
  private long advancedAt;

  Links(EventLoop loop) {
    this.loop = loop;
  }

  /** Returns the payload that ended and cancelled transfers have sent, by message name. */
  public Map<String, Long> sentBytes() {
    return Collections.unmodifiableMap(sentBytes);
  }

  /** Returns how long no payload has been on any link. */
  public long idleNanos() {
    return transfers.isEmpty() ? loop.now() - advancedAt : 0;
  }

  /** Returns the payload that one host has transmitted of its unfinished messages to another. */
  long partialBytes(Host from, Host to) {
    List<Link> path = path(from, to);
    double bytes = 0;
    for (Transfer transfer : transfers) {
      if (transfer.path.equals(path)) {
        bytes += transfer.bytes - transfer.left + transfer.bytesPerNano * (loop.now() - advancedAt);
      }
    }
    return (long) bytes;
  }

  static boolean areLimited(Host from, Host to) {
    return from != to && from.rates() != null && to.rates() != null;
  }

  /** Starts a transfer over limited links. {@code done} runs outside any process. */
  Cancellable transfer(Host from, Host to, String what, int bytes, Runnable done) {
    Transfer transfer = new Transfer(path(from, to), what, bytes, done);
    advance();
    transfers.add(transfer);
    allocate();
    return () -> end(transfer);
  }

  /** Returns how long a packet waits behind those of other connections. */
  long queueNanos(Host from, Host to) {
    long nanos = 0;
    if (!transfers.isEmpty()) {
      for (Link link : path(from, to)) {
        nanos += link.full ? link.rates().queueNanos() : 0;
      }
    }
    return nanos;
  }

  private List<Link> path(Host from, Host to) {
    return List.of(
        outgoing.computeIfAbsent(from, Link::new), incoming.computeIfAbsent(to, Link::new));
  }

  private void end(Transfer transfer) {
    advance();
    if (transfers.remove(transfer)) {
      transfer.path.forEach(link -> link.full = false);
      sentBytes.merge(transfer.what, transfer.bytes - (long) transfer.left, Long::sum);
      allocate();
    }
  }

  private void advance() {
    long elapsed = loop.now() - advancedAt;
    advancedAt = loop.now();
    for (Transfer transfer : transfers) {
      transfer.left = Math.max(0, transfer.left - transfer.bytesPerNano * elapsed);
    }
  }

  /** Repeatedly gives the transfers of the most contended link equal shares of what it has left. */
  private void allocate() {
    List<Link> contended = new ArrayList<>();
    for (Transfer transfer : transfers) {
      transfer.bytesPerNano = 0;
      for (Link link : transfer.path) {
        if (link.unallocated++ == 0) {
          link.spare = link.rates().linkBytesPerSecond() / 1e9;
          link.full = false;
          contended.add(link);
        }
      }
    }
    while (!contended.isEmpty()) {
      fill(Collections.min(contended, Comparator.comparingDouble(Link::share)));
      contended.removeIf(link -> link.unallocated == 0);
    }
    scheduleNextEnd();
  }

  private void fill(Link bottleneck) {
    double share = bottleneck.share();
    bottleneck.full = true;
    for (Transfer transfer : transfers) {
      if (transfer.bytesPerNano == 0 && transfer.path.contains(bottleneck)) {
        transfer.bytesPerNano = share;
        for (Link link : transfer.path) {
          link.spare -= share;
          link.unallocated--;
        }
      }
    }
  }

  private void scheduleNextEnd() {
    nextEnd.cancel();
    if (transfers.isEmpty()) {
      return;
    }
    Transfer first = Collections.min(transfers, Comparator.comparingLong(Links::nanosLeft));
    nextEnd =
        loop.postCancellable(
            nanosLeft(first),
            "transferred",
            () -> {
              end(first);
              first.done.run();
            });
  }

  private static long nanosLeft(Transfer transfer) {
    return (long) Math.ceil(transfer.left / transfer.bytesPerNano);
  }
}
