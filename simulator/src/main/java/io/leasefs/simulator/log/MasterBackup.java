package io.leasefs.simulator.log;

import io.leasefs.master.replicated.ReplicatedState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/** A checkpoint of the masters' state, as an operator's backup holds it. */
public final class MasterBackup {
  private final byte[] checkpoint;
  private final long term;
  private final long step;

  /**
   * @param term the term of the last entry in the state
   * @param step the number of the event in which the backup is taken
   */
  public MasterBackup(ReplicatedState state, long term, long step) {
    this.checkpoint = checkpointOf(state);
    this.term = term;
    this.step = step;
  }

  long term() {
    return term;
  }

  public long step() {
    return step;
  }

  public void loadInto(ReplicatedState state) {
    load(checkpoint, state);
  }

  static byte[] checkpointOf(ReplicatedState state) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      state.writeCheckpoint(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  static void load(byte[] checkpoint, ReplicatedState state) {
    try {
      state.readCheckpoint(new ByteArrayInputStream(checkpoint));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
