package io.leasefs.simulator.workload;

import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.LockRange.Mode;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no two owners believe at one instant that they hold conflicting ranges. It keeps a
 * mode for each offset, and so shares no range arithmetic with the master.
 */
final class RangeLockRules {
  static final int OFFSETS = 12;

  private final EventLoop loop;
  private final List<Belief> beliefs = new ArrayList<>();

  RangeLockRules(EventLoop loop) {
    this.loop = loop;
  }

  /**
   * Adds an owner that holds nothing.
   *
   * @param valid whether the owner may rely on its locks
   * @param lost whether it never may again
   */
  Belief newOwner(String name, BooleanSupplier valid, BooleanSupplier lost) {
    beliefs.removeIf(belief -> belief.lost.getAsBoolean());
    Belief belief = new Belief(name, valid, lost);
    beliefs.add(belief);
    return belief;
  }

  /** What one owner believes that it holds. */
  final class Belief {
    private final String name;
    private final BooleanSupplier valid;
    private final BooleanSupplier lost;
    private final Mode[] confirmed = new Mode[OFFSETS];
    private Mode[] usable;
    private @Nullable String overtaken;

    private Belief(String name, BooleanSupplier valid, BooleanSupplier lost) {
      this.lost = lost;
      this.name = name;
      this.valid = valid;
      Arrays.fill(confirmed, Mode.UNLOCKED);
      usable = confirmed;
    }

    /** Until the answer, the owner relies only on the weaker of the old and the new mode. */
    void requested(LockRange range) {
      usable = confirmed.clone();
      for (int offset = (int) range.first(); offset <= range.last(); offset++) {
        if (range.mode().compareTo(usable[offset]) < 0) {
          usable[offset] = range.mode();
        }
      }
    }

    /** A refused request must have left the owner's ranges as they were. */
    void answered(LockRange range, boolean granted) {
      if (granted) {
        Arrays.fill(confirmed, (int) range.first(), (int) range.last() + 1, range.mode());
      }
      usable = confirmed;
      check();
    }

    /** An owner in doubt may be overtaken by others, but must then never resume. */
    void check() {
      if (!valid.getAsBoolean()) {
        return;
      }
      if (overtaken != null) {
        loop.violated("I1", name + " has resumed after this: " + overtaken);
      }
      for (Belief other : beliefs) {
        if (other != this) {
          checkAgainst(other);
        }
      }
    }

    private void checkAgainst(Belief other) {
      for (int offset = 0; offset < OFFSETS; offset++) {
        Mode mine = usable[offset];
        Mode theirs = other.usable[offset];
        if (mine != Mode.UNLOCKED
            && theirs != Mode.UNLOCKED
            && (mine == Mode.EXCLUSIVE || theirs == Mode.EXCLUSIVE)) {
          other.overtaken =
              "%s holds offset %d %s while %s holds it %s"
                  .formatted(name, offset, mine, other.name, theirs);
          if (other.valid.getAsBoolean()) {
            loop.violated("I1", other.overtaken);
          }
        }
      }
    }
  }
}
