package io.leasefs.master.activity;

import static io.leasefs.common.api.ActivityReport.INTERVAL_NANOS;

import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.ClientWaits;
import io.leasefs.common.api.Load;
import io.leasefs.common.api.Wait;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.WaitTimer;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.proto.v1.TimeSpentProto;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What one client has done lately, by its own reports and by the master's count. Thread-safe.
 *
 * <p>A report is shown from its arrival until the next one arrives. A closing report is shown after
 * the one before it, and only for as long as the period that it covers. Many short commands
 * therefore add up to their true rate.
 */
final class ClientActivity {
  /** How long a report is shown if the client has been killed, or cannot reach the master. */
  static final long STALE_NANOS = 10_000_000_000L;

  /** Waits are added up in two buckets of this length. */
  static final long BUCKET_NANOS = 30_000_000_000L;

  /** The objects of one row of a report, without the characters of its name. */
  private static final int ROW_BYTES = 160;

  /** A report, with the length of its period within sane limits. */
  record Shown(ActivityReport report, long spanNanos, long fromNanos) {}

  private static final class Bucket {
    final long startNanos;
    Wait requests = Wait.NONE;
    Wait recalls = Wait.NONE;
    ClientWaits reported = ClientWaits.NONE;

    Bucket(long startNanos) {
      this.startNanos = startNanos;
    }
  }

  final String user;
  final ClientKey client;
  final WaitTimer recalls;

  /** The heap that its reports are charged for. Guarded by the table. */
  int chargedBytes;

  private volatile long heardNanos;
  private @Nullable Shown latest;
  private @Nullable Shown beforeClosing;
  private Bucket newer;
  private @Nullable Bucket older;

  // The requests of the current interval, and of the one before it.
  private long interval;
  private long requests;
  private long requestNanos;
  private Wait lastInterval = Wait.NONE;

  ClientActivity(String user, ClientKey client, Clock clock) {
    this.user = user;
    this.client = client;
    this.recalls = new WaitTimer(clock);
    this.heardNanos = clock.nanos();
    this.newer = new Bucket(heardNanos);
    this.interval = Math.floorDiv(heardNanos, INTERVAL_NANOS);
  }

  boolean isExpired(long now) {
    return now - heardNanos >= 2 * BUCKET_NANOS;
  }

  synchronized void answered(long startNanos, long now) {
    advance(now);
    heardNanos = now;
    requests++;
    requestNanos += now - startNanos;
  }

  /** False for a report that is repeated, or has been overtaken. */
  synchronized boolean isNew(ActivityReport report) {
    return latest == null || (report.number() > latest.report.number() && !latest.report.closing());
  }

  synchronized void reported(ActivityReport report, long now) {
    advance(now);
    heardNanos = now;
    newer.reported = newer.reported.plus(report.waits());
    long span = Math.clamp(report.spanNanos(), INTERVAL_NANOS / 2, 2 * BUCKET_NANOS);
    long from = now;
    if (report.closing() && latest != null) {
      beforeClosing = latest;
      from = Math.max(now, latest.fromNanos + Math.min(latest.spanNanos, STALE_NANOS));
    }
    latest = new Shown(report, span, from);
  }

  /** Estimates the heap that the rows of its reports and buckets take. */
  synchronized int detailBytes() {
    return (latest == null ? 0 : bytesOf(latest.report))
        + (beforeClosing == null ? 0 : bytesOf(beforeClosing.report))
        + bytesOf(newer.reported)
        + (older == null ? 0 : bytesOf(older.reported));
  }

  static int bytesOf(ActivityReport report) {
    return bytesOf(report.directories().keySet(), FilePath::text)
        + bytesOf(report.accessKeys().keySet(), key -> key)
        + bytesOf(report.waits());
  }

  static int bytesOf(ClientWaits waits) {
    return bytesOf(waits.chunkServers().keySet(), ServerAddress::host);
  }

  private static <K> int bytesOf(Set<K> rows, Function<K, String> name) {
    int bytes = 0;
    for (K row : rows) {
      bytes += ROW_BYTES + 2 * name.apply(row).length();
    }
    return bytes;
  }

  synchronized Optional<ActivityReport> latestReport() {
    return Optional.ofNullable(latest).map(Shown::report);
  }

  /** The report that gives the client's present load, if any. */
  synchronized @Nullable Shown shown(long now) {
    if (latest == null || now < latest.fromNanos) {
      return beforeClosing;
    }
    long nanos = latest.report.closing() ? Math.min(latest.spanNanos, STALE_NANOS) : STALE_NANOS;
    return now - latest.fromNanos < nanos ? latest : null;
  }

  /** The rate of requests in the last complete interval. */
  synchronized Load requests(long now) {
    advance(now);
    return new Load((double) lastInterval.calls(), 0, 0, (double) lastInterval.nanos())
        .perSecond(INTERVAL_NANOS);
  }

  synchronized TimeSpentProto timeSpent(long now) {
    advance(now);
    newer.recalls = newer.recalls.plus(recalls.take());
    Bucket first = older != null ? older : new Bucket(newer.startNanos);
    Wait allRequests = first.requests.plus(newer.requests).plus(new Wait(requests, requestNanos));
    TimeSpentProto.Builder time =
        TimeSpentProto.newBuilder()
            .setSpanNanos(now - first.startNanos)
            .setRequests(ActivityCodec.toProto(allRequests))
            .setRecalls(ActivityCodec.toProto(first.recalls.plus(newer.recalls)));
    if (latest != null) {
      time.setReported(ActivityCodec.toProto(first.reported.plus(newer.reported)));
    }
    return time.build();
  }

  private void advance(long now) {
    long current = Math.floorDiv(now, INTERVAL_NANOS);
    if (current <= interval) {
      return;
    }
    Wait ended = new Wait(requests, requestNanos);
    lastInterval = current == interval + 1 ? ended : Wait.NONE;
    interval = current;
    requests = 0;
    requestNanos = 0;
    newer.requests = newer.requests.plus(ended);
    long age = now - newer.startNanos;
    if (age >= BUCKET_NANOS) {
      newer.recalls = newer.recalls.plus(recalls.take());
      older = age < 2 * BUCKET_NANOS ? newer : null;
      newer = new Bucket(now);
    }
  }
}
