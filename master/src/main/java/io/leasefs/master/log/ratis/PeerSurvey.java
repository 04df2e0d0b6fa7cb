package io.leasefs.master.log.ratis;

import io.leasefs.common.model.ServerId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Collects the statuses of the other masters before Ratis starts. For one thread. */
final class PeerSurvey implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final long WARNING_NANOS = 10_000_000_000L;

  private final Map<ServerId, PeerLink> links = new TreeMap<>();
  private final Map<ServerId, PeerStatus> answers = new ConcurrentHashMap<>();
  private final Map<PeerLink, String> failures = new ConcurrentHashMap<>();
  private long warnedNanos = System.nanoTime();

  PeerSurvey(RatisSettings settings) {
    settings
        .peers()
        .forEach((id, address) -> {
          if (!id.equals(settings.self())) {
            links.put(id, new PeerLink(id, address, settings.tls()));
          }
        });
  }

  /** Asks all peers, waits briefly, and returns the latest answer of each that has given one. */
  List<PeerStatus> poll() throws InterruptedException {
    for (PeerLink link : links.values()) {
      link.expire(POLL);
      var _ =
          link.ask(/* withAddresses= */ true)
              .whenComplete((status, failure) -> {
                if (failure == null) {
                  answers.put(status.id(), status);
                  failures.remove(link);
                } else {
                  failures.put(link, String.valueOf(failure.getMessage()));
                }
              });
    }
    Thread.sleep(POLL);
    return List.copyOf(answers.values());
  }

  boolean allLackLogs(List<PeerStatus> known) {
    return known.size() == links.size() && known.stream().noneMatch(PeerStatus::hasLog);
  }

  /** Whether a peer has failed to answer since its latest answer. */
  boolean hasFailures() {
    return !failures.isEmpty();
  }

  /** Returns true once in ten seconds. */
  boolean shouldWarn() {
    if (System.nanoTime() - warnedNanos < WARNING_NANOS) {
      return false;
    }
    warnedNanos = System.nanoTime();
    return true;
  }

  @Override
  public String toString() {
    return "peers=%s answered=%s failures=%s"
        .formatted(links.keySet(), answers.keySet(), failures.values());
  }

  @Override
  public void close() {
    links.values().forEach(PeerLink::close);
  }
}
