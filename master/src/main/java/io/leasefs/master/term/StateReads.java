package io.leasefs.master.term;

import io.leasefs.master.state.StateView;
import java.util.function.Function;

/** Reads the replicated state under its read lock. Reads must be short and must not block. */
public interface StateReads {
  /** Returns the function's result. The view is valid only during the call. */
  <T> T read(Function<StateView, T> reads);
}
