package io.leasefs.tools.demo;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import com.google.gson.Gson;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.events.EventLines;
import io.leasefs.tools.evidence.Evidence;
import io.leasefs.tools.evidence.Evidence.Acknowledged;
import io.leasefs.tools.evidence.Evidence.Copy;
import io.leasefs.tools.evidence.Evidence.Facts;
import io.leasefs.tools.evidence.Evidence.Found;
import io.leasefs.tools.evidence.Evidence.Refused;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Stores evidence in a directory: {@code facts.json}, and JSON lines in {@code acknowledged.jsonl},
 * {@code refused.jsonl}, {@code found.jsonl}, {@code copies.jsonl} and {@code events.jsonl}.
 */
public final class EvidenceDirectory {
  private static final Gson GSON = new Gson();

  private final Path directory;

  public EvidenceDirectory(Path directory) {
    this.directory = directory;
  }

  public void write(Evidence evidence) throws IOException {
    Files.createDirectories(directory);
    Files.writeString(directory.resolve("facts.json"), GSON.toJson(evidence.facts()) + "\n");
    lines("acknowledged.jsonl", evidence.acknowledged(), GSON::toJson);
    lines("refused.jsonl", evidence.refused(), GSON::toJson);
    lines("found.jsonl", evidence.found(), GSON::toJson);
    lines("copies.jsonl", evidence.copies(), GSON::toJson);
    lines("events.jsonl", evidence.events(), EventLines::toJson);
  }

  private <T> void lines(String name, List<T> values, Function<T, String> toJson)
      throws IOException {
    Files.write(directory.resolve(name), Lists.transform(values, toJson::apply));
  }

  /**
   * Reads the evidence.
   *
   * @throws LeaseFsException if a file is missing or a line is malformed
   */
  public Evidence read() throws IOException {
    List<Facts> facts = parse("facts.json", text -> of(text, Facts.class));
    if (facts.size() != 1) {
      throw unreadable(directory.resolve("facts.json"), 1, facts.size() + " lines, not one");
    }
    try {
      Bounds _ = Bounds.of(facts.getFirst());
    } catch (IllegalArgumentException e) {
      throw unreadable(directory.resolve("facts.json"), 1, String.valueOf(e.getMessage()));
    }
    return new Evidence(
        facts.getFirst(),
        parse("acknowledged.jsonl", text -> of(text, Acknowledged.class)),
        parse("refused.jsonl", text -> of(text, Refused.class)),
        parse("found.jsonl", text -> of(text, Found.class)),
        parse("copies.jsonl", text -> of(text, Copy.class)),
        parse("events.jsonl", EventLines::fromJson));
  }

  private static <T> T of(String text, Class<T> type) {
    return requireNonNull(GSON.fromJson(text, type), "an empty line");
  }

  private <T> List<T> parse(String name, Function<String, T> fromJson) throws IOException {
    Path file = directory.resolve(name);
    List<String> lines;
    try {
      lines = Files.readAllLines(file);
    } catch (NoSuchFileException e) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND,
          directory + ": no " + name + ", so this is not the evidence of a demo",
          "create it with 'leasefs demo failover --evidence " + directory + "'");
    } catch (CharacterCodingException e) {
      throw unreadable(file, 1, "not UTF-8 text");
    }
    List<T> values = new ArrayList<>();
    for (String line : lines) {
      try {
        values.add(fromJson.apply(line));
      } catch (RuntimeException e) { // Thrown by the JSON parser or by a validating constructor.
        Throwable cause = e.getCause() == null ? e : e.getCause();
        throw unreadable(file, values.size() + 1, String.valueOf(cause.getMessage()));
      }
    }
    return values;
  }

  private static LeaseFsException unreadable(Path file, int line, String why) {
    return invalid(file + ":" + line + ": cannot be read: " + why);
  }
}
