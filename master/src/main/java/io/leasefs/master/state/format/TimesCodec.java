package io.leasefs.master.state.format;

import io.leasefs.common.model.ExactTimes;
import java.time.Instant;
import java.util.Optional;

/** Writes and reads {@link ExactTimes} in a checkpoint. */
public final class TimesCodec {
  private TimesCodec() {}

  public static void write(StateSink sink, ExactTimes times) {
    writeTime(sink, times.accessed());
    writeTime(sink, times.modified());
  }

  public static ExactTimes read(StateSource source) {
    if (source.format() < 8) {
      return ExactTimes.NONE;
    }
    ExactTimes times = new ExactTimes(readTime(source), readTime(source));
    return times.isEmpty() ? ExactTimes.NONE : times;
  }

  private static void writeTime(StateSink sink, Optional<Instant> time) {
    sink.optional(
        time,
        present -> {
          sink.number(present.getEpochSecond());
          sink.number(present.getNano());
        });
  }

  private static Optional<Instant> readTime(StateSource source) {
    return source.optional(() -> ExactTimes.instant(source.number(), source.number()));
  }
}
