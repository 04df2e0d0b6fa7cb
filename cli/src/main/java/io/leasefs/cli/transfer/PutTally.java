package io.leasefs.cli.transfer;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** How far the put of a folder has come, for whoever interrupts it. Any thread. */
final class PutTally {
  private final List<String> targets;
  private final BitSet begun = new BitSet();
  private final BitSet put = new BitSet();
  private boolean stopped;

  /** Of these files, sorted by path. */
  PutTally(List<String> targets) {
    this.targets = targets;
  }

  /** False where the file is to be left alone: it was told as not put. */
  synchronized boolean begin(int file) {
    begun.set(file, !stopped);
    return !stopped;
  }

  synchronized void done(int file) {
    put.set(file);
  }

  synchronized boolean isStopped() {
    return stopped;
  }

  /** Lets no more files begin; the lines that tell of all of them, the first time. */
  synchronized List<String> stop() {
    List<String> lines = new ArrayList<>();
    if (stopped) {
      return lines;
    }
    stopped = true;
    String which =
        put.isEmpty()
            ? ""
            : ": sorted by path, all up to " + targets.get(put.length() - 1) + " but those below";
    lines.add(
        "interrupted: " + put.cardinality() + " of " + targets.size() + " files are put" + which);
    for (int file = put.nextClearBit(0); file < begun.length(); file = put.nextClearBit(file + 1)) {
      lines.add(targets.get(file) + (begun.get(file) ? ": begun, outcome unknown" : ": not put"));
    }
    return lines;
  }
}
