package io.leasefs.master.state.format;

import io.leasefs.common.model.Durability;
import java.util.List;

/**
 * Stores the durability of a file, or a directory's default, as a number. The number 2 needs format
 * 14. In a directory, 0 means that it sets no default, so the meanings of 0 and 2 are exchanged.
 */
public final class DurabilityCodec {
  private static final List<Durability> BY_NUMBER =
      List.of(Durability.REPLICATED, Durability.SYNCED, Durability.ON_CLOSE);

  private DurabilityCodec() {}

  public static void write(StateSink sink, Durability stored) {
    sink.number(BY_NUMBER.indexOf(stored));
  }

  public static Durability read(StateSource source) {
    long number = source.number();
    if (number < 0 || number >= BY_NUMBER.size()) {
      throw new IllegalStateException("unknown durability " + number);
    }
    return BY_NUMBER.get((int) number);
  }

  /** Converts a directory's default to the value that is stored, and back. */
  public static Durability ofDirectory(Durability durability) {
    return BY_NUMBER.reversed().get(BY_NUMBER.indexOf(durability));
  }
}
