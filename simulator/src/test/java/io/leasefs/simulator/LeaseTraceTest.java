package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.EventKind;
import io.leasefs.simulator.Script.Appended;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.world.ChunkNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the failover with which ARCHITECTURE.md begins, and compares its events with the trace on
 * that page. The trace has no times and names servers by their roles, so it does not depend on the
 * seed.
 */
class LeaseTraceTest {
  private static final Path PAGE = Path.of("../ARCHITECTURE.md");
  private static final Pattern TRACE =
      Pattern.compile("<!-- LeaseTraceTest[^\n]*\n```text\n(.*?)```", Pattern.DOTALL);
  private static final Pattern EVENT =
      Pattern.compile(
          "(?<recorder>\\S+) says (?<kind>[A-Z_]+)(?: (?<subject>\\S+))?"
              + " chunk \\S+ version (?<version>\\d+)");
  private static final Pattern CHUNK_SERVER = Pattern.compile("cs\\d+");
  private static final long LIMIT_NANOS = 10 * SECOND;

  private final List<String> trace = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void architecturePageShowsTheEventsOfAFailover(long seed) throws IOException {
    try (Script script = new Script(seed, 3, Durability.REPLICATED, /* writesOn= */ false)) {
      trace.add("> a client creates a file and appends 100 bytes");
      Writer writer = script.writer(1);
      awaitAnswer(script, writer.append(100));
      ChunkNode first = script.primary(script.chunk());

      trace.add("> " + first.id() + " is cut off, and the client appends 100 more");
      script.world.hosts().forEach(other -> script.cut(first.host(), other));
      Appended waiting = writer.append(100);
      script.until(LIMIT_NANOS, "expiry", () -> script.server(first).validLeases().isEmpty());
      addEvents(script);
      trace.add(first.id() + ": its lease has run out by its own clock");
      awaitAnswer(script, waiting);

      assertThat(render(first, script.primary(script.chunk()))).isEqualTo(documentedTrace());
      script.heal();
      script.atRest();
    }
  }

  private void awaitAnswer(Script script, Appended append) {
    script.until(LIMIT_NANOS, "an acknowledgement", append::isAcknowledged);
    addEvents(script);
    AppendResult result = append.place();
    trace.add(
        "client: acknowledged at offset %s, version %s, serial %s"
            .formatted(result.chunkOffset(), result.version(), result.serial()));
  }

  /** Adds the events that the servers have recorded since the last call. */
  private void addEvents(Script script) {
    for (String line : script.told) {
      Matcher event = EVENT.matcher(line);
      if (event.find()) {
        describe(event).ifPresent(trace::add);
      }
    }
    script.told.clear();
  }

  /** Secondaries are not named, because they act concurrently. */
  private static Optional<String> describe(Matcher event) {
    String subject = event.group("subject");
    String version = "version " + event.group("version");
    return Optional.ofNullable(
        switch (EventKind.valueOf(event.group("kind"))) {
          case LEASE_GRANTED -> "master: grants the lease for " + version + " to " + subject;
          case HOLDER_GRANTED -> event.group("recorder") + ": is the primary of " + version;
          case CHANGE_BEGUN -> "master: begins " + version;
          case REPLICA_PROMISED -> "secondary: promises to reject everything before " + version;
          case LEASE_EXPIRED -> "master: the lease of " + subject + " has expired";
          default -> null;
        });
  }

  private String render(ChunkNode firstPrimary, ChunkNode secondPrimary) {
    Map<String, String> names =
        Map.of(firstPrimary.id().name(), "A", secondPrimary.id().name(), "B");
    String text =
        trace.stream()
            .map(line -> (line.startsWith(">") ? "" : "  ") + line + "\n")
            .collect(joining());
    return CHUNK_SERVER.matcher(text).replaceAll(server -> names.getOrDefault(server.group(), "C"));
  }

  private static String documentedTrace() throws IOException {
    Matcher block = TRACE.matcher(Files.readString(PAGE));
    assertThat(block.find()).as("%s has a trace", PAGE).isTrue();
    return block.group(1);
  }
}
