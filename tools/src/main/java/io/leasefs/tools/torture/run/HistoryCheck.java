package io.leasefs.tools.torture.run;

import io.leasefs.simulator.history.OrderCertificate;
import io.leasefs.tools.evidence.Evidence.Acknowledged;
import io.leasefs.tools.evidence.Evidence.Found;
import io.leasefs.tools.evidence.Evidence.Refused;
import io.leasefs.tools.evidence.Evidence.Unanswered;
import io.leasefs.tools.evidence.RecordWriters;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Checks that the writers' and readers' observations are linearizable, with the simulator's checks.
 *
 * @param reads reads that reached the end of their file
 * @param failedReads reads that got no answer
 * @param staleReads default reads that missed data acknowledged or read before their call, within
 *     what the protocol allows
 * @param histories the number of history windows checked
 * @param undecided how many of them exceeded the budget
 * @param failures one line for each failed check
 */
public record HistoryCheck(
    long reads,
    long failedReads,
    long staleReads,
    long histories,
    long undecided,
    List<String> failures) {
  /** One in this many windows may remain undecided. */
  private static final long UNDECIDED_ONE_IN = 100;

  /** The most examples listed for one failure. */
  private static final int MAX_EXAMPLES = 3;

  public HistoryCheck {
    failures = List.copyOf(failures);
  }

  /**
   * Everything that the clients did and observed.
   *
   * @param beganNanos the origin of the times in reports
   * @param grantorNanos T_G, how long the master considers a lease valid
   * @param writesOn files whose appends may continue in a new chunk, which causes early seals
   * @param found the records of the final read, in file order
   * @param unreadable what the final read could not read
   */
  record Story(
      long beganNanos,
      long grantorNanos,
      Set<String> writesOn,
      List<Acknowledged> acknowledged,
      List<Refused> refused,
      List<Unanswered> unanswered,
      List<Found> found,
      List<Unreadable> unreadable,
      List<SeenFile> seen) {}

  /** A file that was unreadable from this offset on after the faults had ended. */
  record Unreadable(String file, long offset, String why) {}

  /** Identifies a record within its file. */
  record RecordName(int client, long number) {
    @Override
    public String toString() {
      return "record " + number + " of client " + client;
    }
  }

  /**
   * Checks a history.
   *
   * @param budget the search steps allowed for each window
   */
  static HistoryCheck of(Story story, long budget) {
    List<String> failures = new ArrayList<>();
    orders(story.acknowledged(), failures::add);
    long reads = 0;
    long failed = 0;
    long stale = 0;
    long histories = 0;
    long undecided = 0;
    for (SeenFile seen : story.seen()) {
      SeenFileCheck file = SeenFileCheck.of(story, seen, budget);
      reads += seen.looks().size();
      failed += seen.failures();
      stale += file.stale();
      histories += file.pieces();
      undecided += file.undecided();
      failures.addAll(file.failures());
    }
    if (undecided * UNDECIDED_ONE_IN > histories) {
      failures.add(undecided + " of " + histories + " pieces of histories could not be decided");
    }
    return new HistoryCheck(reads, failed, stale, histories, undecided, failures);
  }

  /** Checks each chunk's acknowledgements in (version, serial) order, which needs no search. */
  private static void orders(List<Acknowledged> acknowledged, Consumer<String> failures) {
    Map<String, List<Acknowledged>> byChunk = new TreeMap<>();
    for (Acknowledged each : acknowledged) {
      byChunk.computeIfAbsent(each.chunk(), chunk -> new ArrayList<>()).add(each);
    }
    byChunk.forEach((chunk, records) -> {
      records.sort(Comparator.comparingLong(Acknowledged::atNanos));
      OrderCertificate order = new OrderCertificate();
      List<String> wrong = new ArrayList<>();
      for (Acknowledged each : records) {
        order
            .acknowledged(
                new RecordName(each.client(), each.number()),
                each.version(),
                each.serial(),
                each.offset(),
                RecordWriters.RECORD_BYTES,
                each.submittedNanos(),
                each.atNanos())
            .ifPresent(wrong::add);
      }
      tell(wrong, "answers of chunk " + chunk + " contradict one another", failures);
    });
  }

  /** Reports one failure with a few of its examples, if there are any. */
  static void tell(List<String> examples, String what, Consumer<String> failures) {
    if (!examples.isEmpty()) {
      failures.accept(
          what
              + ", "
              + examples.size()
              + " times: "
              + String.join("; ", examples.subList(0, Math.min(MAX_EXAMPLES, examples.size()))));
    }
  }
}
