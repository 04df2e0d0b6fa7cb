package io.leasefs.tools.torture;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** Schedules items in shuffled rounds, so that each runs once before any runs again. */
public final class Rounds<T> {
  private final List<T> items;
  private final RandomGenerator random;
  private final List<T> remaining = new ArrayList<>();
  private int completed;

  public Rounds(List<T> items, RandomGenerator random) {
    this.items = List.copyOf(items);
    this.random = random;
    startRound();
  }

  /** The items that have not run in this round, in the order to try them. */
  public List<T> remaining() {
    return List.copyOf(remaining);
  }

  /** Records that an item has run, and returns whether that completed the round. */
  public boolean done(T item) {
    remaining.remove(item);
    if (!remaining.isEmpty()) {
      return false;
    }
    completed++;
    startRound();
    return true;
  }

  /** Moves an item that could not run to the end of the round. */
  public void postpone(T item) {
    remaining.remove(item);
    remaining.add(item);
  }

  public boolean hasEveryItemRun() {
    return completed > 0 || items.isEmpty();
  }

  private void startRound() {
    remaining.addAll(items);
    Collections.shuffle(remaining, random);
  }
}
