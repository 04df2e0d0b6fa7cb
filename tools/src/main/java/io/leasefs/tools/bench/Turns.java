package io.leasefs.tools.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One operation on two systems, measured in turns so that a change in the machine's speed affects
 * both. Each list has one result per round, slowest first.
 */
public record Turns(List<BenchResult> first, List<BenchResult> second) {
  /** Runs a workload once and returns a result for each of its operations. */
  public interface Round {
    List<BenchResult> run() throws IOException, InterruptedException;
  }

  /** Returns the results of each operation, without those of the warm-up rounds. */
  public static List<Turns> measure(int warmUps, int rounds, Round first, Round second)
      throws IOException, InterruptedException {
    List<List<BenchResult>> ofFirst = new ArrayList<>();
    List<List<BenchResult>> ofSecond = new ArrayList<>();
    for (int i = 0; i < warmUps + rounds; i++) {
      ofFirst.add(first.run());
      ofSecond.add(second.run());
    }
    return IntStream.range(0, ofFirst.getFirst().size())
        .mapToObj(i -> new Turns(sorted(ofFirst, warmUps, i), sorted(ofSecond, warmUps, i)))
        .toList();
  }

  public BenchResult firstMedian() {
    return first.get(first.size() / 2);
  }

  public BenchResult secondMedian() {
    return second.get(second.size() / 2);
  }

  private static List<BenchResult> sorted(List<List<BenchResult>> rounds, int skip, int operation) {
    return rounds.stream()
        .skip(skip)
        .map(round -> round.get(operation))
        .sorted(Comparator.comparingDouble(BenchResult::perSecond))
        .toList();
  }
}
