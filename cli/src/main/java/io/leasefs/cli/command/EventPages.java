package io.leasefs.cli.command;

import io.leasefs.common.model.ClusterEvent;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** Reads a server's events page by page. */
public final class EventPages {
  private EventPages() {}

  /** Returns all events up to now. {@code page} returns the next ones after an event's number. */
  public static Stream<ClusterEvent> all(LongFunction<List<ClusterEvent>> page) {
    return Stream.iterate(
            page.apply(0),
            events -> !events.isEmpty(),
            events -> page.apply(events.getLast().number()))
        .flatMap(List::stream);
  }
}
