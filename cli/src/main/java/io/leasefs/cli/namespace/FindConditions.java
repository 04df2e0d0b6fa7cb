package io.leasefs.cli.namespace;

import static io.leasefs.cli.namespace.FindExpression.invalid;

import com.google.common.collect.Range;
import com.google.common.math.LongMath;
import io.leasefs.cli.command.NamePattern;
import io.leasefs.cli.namespace.FindTerms.Term;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileStatus;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds the conditions of {@code find}. */
final class FindConditions {
  private static final Pattern SIZE = Pattern.compile("([-+]?)(\\d{1,18})([bckMG]?)");
  private static final Pattern AGE = Pattern.compile("([-+]?)(\\d{1,9})");
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();
  private static final long DAY = Duration.ofDays(1).toMillis();

  private final Supplier<LeaseFs> client;
  private final long nowMillis;
  private final Consumer<FileStatus> undecided;

  /** {@code undecided} receives a file whose result depends on bytes that could not be counted. */
  FindConditions(Supplier<LeaseFs> client, long nowMillis, Consumer<FileStatus> undecided) {
    this.client = client;
    this.nowMillis = nowMillis;
    this.undecided = undecided;
  }

  Predicate<FileStatus> of(Term term) {
    String value = term.value();
    return switch (term.name()) {
      case "-name" -> named(value, /* anyCase= */ false);
      case "-iname" -> named(value, /* anyCase= */ true);
      case "-path" -> atPath(value);
      case "-type" -> ofType(value);
      case "-size" -> sized(sizes(value));
      case "--min-size" -> sized(Range.atLeast(Quantities.parseSize(value)));
      case "--max-size" -> sized(Range.atMost(Quantities.parseSize(value)));
      case "-empty" -> sized(Range.atMost(0L)).or(this::isEmptyDirectory);
      case "-mtime" -> aged(ages(term, DAY, 0));
      case "-mmin" -> aged(ages(term, MINUTE, -1));
      case "--min-age" -> aged(Range.atLeast(Quantities.parseRetention(value) / 1_000_000));
      case "--max-age" -> aged(Range.atMost(Quantities.parseRetention(value) / 1_000_000));
      case "-newer" -> aged(Range.lessThan(nowMillis - client.get().stat(value).modifiedMillis()));
      default -> throw new IllegalArgumentException(term.name());
    };
  }

  private static Predicate<FileStatus> named(String glob, boolean anyCase) {
    NamePattern pattern = new NamePattern(anyCase ? glob.toLowerCase(Locale.ROOT) : glob);
    return entry ->
        pattern.matches(
            anyCase ? entry.path().name().toLowerCase(Locale.ROOT) : entry.path().name());
  }

  private static Predicate<FileStatus> atPath(String glob) {
    NamePattern pattern = new NamePattern(glob.replaceAll("(?<!\\\\)\\*+", "**"));
    return entry -> pattern.matches(entry.path().text());
  }

  private static Predicate<FileStatus> ofType(String type) {
    return switch (type) {
      case "f" -> FileRows::isRegular;
      case "d" -> FileStatus::folder;
      case "l" -> FileStatus::isSymlink;
      default -> throw invalid("--type: '" + type + "' is none of: f, d, l");
    };
  }

  /** The lengths that match when they are rounded up to whole units. */
  private static Range<Long> sizes(String text) {
    Matcher size = SIZE.matcher(text);
    if (!size.matches()) {
      throw invalid("-size: '" + text + "' is not a size such as +10M, -1k or 100c");
    }
    long unit =
        switch (size.group(3)) {
          case "c" -> 1;
          case "k" -> 1 << 10;
          case "M" -> 1 << 20;
          case "G" -> 1 << 30;
          default -> 512;
        };
    long bytes = LongMath.saturatedMultiply(Long.parseLong(size.group(2)), unit);
    return switch (size.group(1)) {
      case "+" -> Range.greaterThan(bytes);
      case "-" -> Range.atMost(bytes - unit);
      default -> Range.openClosed(bytes - unit, bytes);
    };
  }

  /** GNU rounds an age down to days but up to minutes, which {@code shift} accounts for. */
  private static Range<Long> ages(Term term, long unit, int shift) {
    Matcher age = AGE.matcher(term.value());
    if (!age.matches()) {
      throw invalid(term.name() + ": '" + term.value() + "' is not a number such as 7, +7 or -7");
    }
    long count = Long.parseLong(age.group(2));
    return switch (age.group(1)) {
      case "+" -> Range.atLeast((count + 1 + shift) * unit);
      case "-" -> Range.lessThan(count * unit);
      default -> Range.closedOpen((count + shift) * unit, (count + 1 + shift) * unit);
    };
  }

  private Predicate<FileStatus> aged(Range<Long> millis) {
    return entry -> millis.contains(nowMillis - entry.modifiedMillis());
  }

  private Predicate<FileStatus> sized(Range<Long> lengths) {
    return file -> {
      Range<Long> possible =
          file.lengthIncomplete()
              ? Range.atLeast(file.lengthBytes())
              : Range.singleton(file.lengthBytes());
      if (file.lengthIncomplete() && lengths.isConnected(possible) && !lengths.encloses(possible)) {
        undecided.accept(file);
      }
      return FileRows.isRegular(file) && lengths.encloses(possible);
    };
  }

  /** Asks again, because {@code -delete} may have emptied the directory. */
  private boolean isEmptyDirectory(FileStatus entry) {
    return entry.folder() && client.get().stat(entry.path().text()).chunkCount() == 0;
  }
}
