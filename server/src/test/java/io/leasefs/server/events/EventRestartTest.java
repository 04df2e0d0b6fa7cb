package io.leasefs.server.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.disk.LocalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EventRestartTest {
  @TempDir Path directory;

  private static void record(EventLog log, EventKind kind, String server, long version) {
    log.record(
        kind,
        Optional.of(new ServerId(server)),
        Optional.of(new ChunkHandle(7)),
        version,
        Map.of());
  }

  /** One run of a master that grants one lease; returns its history. */
  private List<ClusterEvent> run(boolean restores, long version) throws IOException {
    try (EventLines lines = new EventLines(new LocalDisk(directory))) {
      EventLog log = new EventLog(new ServerId("m1"), () -> 0, () -> 0, 10, lines);
      log.restore(restores ? lines.recent() : List.of());
      record(log, EventKind.LEASE_GRANTED, "cs1", version);
      return log.after(0, 10);
    }
  }

  @Test
  void unusableFileStopsNothingAndIsTriedAgain() throws IOException {
    Path obstacle = Files.createDirectory(directory.resolve("events.jsonl"));
    try (EventLines lines = new EventLines(new LocalDisk(directory))) {
      assertThat(lines.recent()).isEmpty();
      lines.accept(run(true, 1).getFirst());
      assertThat(lines.stillFails()).isTrue();

      Files.delete(obstacle);

      assertThat(lines.stillFails()).isFalse();
      assertThat(lines.recent()).extracting(ClusterEvent::version).containsExactly(1L);
    }
  }

  @Test
  void historySurvivesRepeatedNumbersAndATornLine() throws IOException {
    run(false, 1);
    run(false, 2);
    Files.writeString(
        directory.resolve("events.jsonl"),
        "{\"number\":3,\"fields\":{}",
        StandardOpenOption.APPEND);
    run(true, 3);

    List<ClusterEvent> history = run(true, 4);

    assertThat(history).extracting(ClusterEvent::version).containsExactly(1L, 2L, 3L, 4L);
    assertThat(history).extracting(ClusterEvent::number).containsExactly(1L, 2L, 3L, 4L);
  }

  @Test
  void failoverAfterARestartIsLoggedInOneLine() throws IOException {
    ReassignmentLog reassignments = new ReassignmentLog(run(true, 1));
    List<String> lines = new ArrayList<>();
    AtomicLong millis = new AtomicLong();
    EventLog log =
        new EventLog(
            new ServerId("m1"),
            () -> 0,
            () -> millis.addAndGet(250),
            10,
            event -> reassignments.line(event).ifPresent(lines::add));

    record(log, EventKind.LEASE_EXPIRED, "cs1", 1);
    record(log, EventKind.LEASE_GRANTED, "cs2", 2);
    record(log, EventKind.CHUNK_SEALED, "cs2", 2);
    record(log, EventKind.LEASE_GRANTED, "cs3", 3);

    assertThat(lines)
        .containsExactly(
            "chunk 0x7: lease moved from cs1 to cs2 (cs1 failed, version 2, 0.25 s without a primary)");
  }
}
