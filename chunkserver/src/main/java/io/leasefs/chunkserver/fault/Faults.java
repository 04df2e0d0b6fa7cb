package io.leasefs.chunkserver.fault;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * The faults that are currently injected into a server.
 *
 * <p>Commands:
 *
 * <ul>
 *   <li>{@code cut master|clients|NAME [in|out|both]} drops incoming traffic, outgoing traffic or
 *       both.
 *   <li>{@code delay master|clients|NAME MILLIS [in|out|both]} delays that traffic.
 *   <li>{@code heal [master|clients|NAME]} removes a party's partitions and delays, or all faults
 *       if no party is named.
 *   <li>{@code slow-disk MILLIS} delays every write and fsync.
 *   <li>{@code full-disk} fails writes.
 *   <li>{@code hang-disk DIRECTORY} blocks the calls of one data directory.
 *   <li>{@code bad-sectors} makes the sectors of the next few reads of data files unreadable until
 *       they are written.
 *   <li>{@code kill} ends the process as SIGKILL does.
 *   <li>{@code freeze MILLIS} pauses the whole process.
 *   <li>{@code ls} changes nothing.
 * </ul>
 *
 * <p>No message may overtake a lost one. A stream that loses a message therefore drops all later
 * ones, and is reset when the partition heals.
 */
public final class Faults {
  /** The party name that selects all masters. */
  public static final String MASTER = "master";

  /** The party name that selects all clients. */
  public static final String CLIENTS = "clients";

  private static final long MAX_DELAY_MILLIS = 600_000;

  /** Parties whose incoming messages are dropped. Guarded by this. */
  private final Set<String> cutIn = new TreeSet<>();

  /** Parties to which outgoing messages are dropped. Guarded by this. */
  private final Set<String> cutOut = new TreeSet<>();

  /** The delay of incoming messages by party, in nanoseconds. Guarded by this. */
  private final Map<String, Long> delayIn = new TreeMap<>();

  /** The delay of outgoing messages by party, in nanoseconds. Guarded by this. */
  private final Map<String, Long> delayOut = new TreeMap<>();

  /** Lets message paths skip the lock while there is no partition or delay. */
  private volatile boolean hasNetworkFaults;

  /** Run after every {@code heal} command. */
  private final CopyOnWriteArraySet<Runnable> healListeners = new CopyOnWriteArraySet<>();

  private final Optional<ProcessFaults> processFaults;
  private volatile long diskDelayNanos;
  private volatile boolean diskFull;
  private final Set<String> hangingDisks = new ConcurrentSkipListSet<>();
  private final BadSectors badSectors = new BadSectors();

  /** For a server that shares its process with others, so {@code kill} and {@code freeze} fail. */
  public Faults() {
    this(Optional.empty());
  }

  /** For a server that may kill or freeze its process through {@code processFaults}, if present. */
  public Faults(Optional<ProcessFaults> processFaults) {
    this.processFaults = processFaults;
  }

  /** Executes a command. Throws INVALID_ARGUMENT if it is malformed. */
  public void command(String command, List<String> arguments) {
    switch (command) {
      case "cut" -> cut(arguments);
      case "delay" -> delay(arguments);
      case "heal" -> heal(arguments);
      case "slow-disk" -> diskDelayNanos = nanos(arguments);
      case "full-disk" -> diskFull = true;
      case "hang-disk" -> hangDisk(arguments);
      case "bad-sectors" -> badSectors.arm();
      case "kill" -> processFaults().kill().run();
      case "freeze" -> {
        long forNanos = nanos(arguments);
        processFaults().freeze().accept(forNanos);
      }
      case "ls" -> {}
      default -> throw invalid("unknown fault '" + command + "'");
    }
  }

  private ProcessFaults processFaults() {
    return processFaults.orElseThrow(() ->
        new LeaseFsException(ErrorCode.PERMISSION, "this server shares its process with others"));
  }

  private void hangDisk(List<String> arguments) {
    if (arguments.size() != 1) {
      throw invalid("hang-disk needs a data directory");
    }
    hangingDisks.add(arguments.getFirst());
  }

  private void cut(List<String> arguments) {
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw invalid("cut needs a target and an optional direction");
    }
    String party = party(arguments.get(0));
    String direction = direction(arguments, 1);
    synchronized (this) {
      if (!direction.equals("out")) {
        cutIn.add(party);
      }
      if (!direction.equals("in")) {
        cutOut.add(party);
      }
      updateHasNetworkFaults();
    }
  }

  private void delay(List<String> arguments) {
    if (arguments.size() < 2 || arguments.size() > 3) {
      throw invalid("delay needs a target, a duration and an optional direction");
    }
    String party = party(arguments.get(0));
    long nanos = nanos(arguments.subList(1, 2));
    String direction = direction(arguments, 2);
    synchronized (this) {
      if (!direction.equals("out")) {
        delayIn.put(party, nanos);
      }
      if (!direction.equals("in")) {
        delayOut.put(party, nanos);
      }
      delayIn.values().remove(0L);
      delayOut.values().remove(0L);
      updateHasNetworkFaults();
    }
  }

  private static String direction(List<String> arguments, int index) {
    String direction = arguments.size() <= index ? "both" : arguments.get(index);
    if (!List.of("in", "out", "both").contains(direction)) {
      throw invalid("direction '" + direction + "'");
    }
    return direction;
  }

  /** The caller must hold the lock. */
  private void updateHasNetworkFaults() {
    hasNetworkFaults =
        !(cutIn.isEmpty() && cutOut.isEmpty() && delayIn.isEmpty() && delayOut.isEmpty());
  }

  private void heal(List<String> arguments) {
    synchronized (this) {
      for (Set<String> parties : List.of(cutIn, cutOut, delayIn.keySet(), delayOut.keySet())) {
        if (arguments.isEmpty()) {
          parties.clear();
        } else {
          arguments.forEach(parties::remove);
        }
      }
      updateHasNetworkFaults();
    }
    if (arguments.isEmpty()) {
      diskDelayNanos = 0;
      diskFull = false;
      hangingDisks.clear();
      badSectors.clear();
    }
    healListeners.forEach(Runnable::run);
  }

  private static String party(String name) {
    return name.equals(MASTER) || name.equals(CLIENTS) ? name : new ServerId(name).name();
  }

  private static long nanos(List<String> arguments) {
    try {
      long millis = arguments.size() == 1 ? Long.parseLong(arguments.get(0)) : -1;
      if (millis >= 0 && millis <= MAX_DELAY_MILLIS) {
        return millis * 1_000_000;
      }
    } catch (NumberFormatException e) {
      // reported below, like a number out of range
    }
    throw invalid("expected a duration of 0 to " + MAX_DELAY_MILLIS + " milliseconds");
  }

  private static LeaseFsException invalid(String problem) {
    return LeaseFsException.invalid(
        "fault: " + problem,
        "cut master|clients|NAME [in|out|both], delay master|clients|NAME MILLIS [in|out|both],"
            + " heal [NAME], slow-disk MILLIS, full-disk, hang-disk DIRECTORY,"
            + " bad-sectors, kill, freeze MILLIS, ls");
  }

  /** Whether traffic from or to a party is dropped or delayed. */
  public boolean affects(String party) {
    return dropsFrom(party)
        || dropsTo(party)
        || delayFromNanos(party) > 0
        || delayToNanos(party) > 0;
  }

  boolean dropsFrom(String party) {
    return isIn(cutIn, party);
  }

  boolean dropsTo(String party) {
    return isIn(cutOut, party);
  }

  private boolean isIn(Set<String> parties, String party) {
    if (!hasNetworkFaults) {
      return false;
    }
    synchronized (this) {
      return parties.contains(party);
    }
  }

  long delayFromNanos(String party) {
    return delayNanos(delayIn, party);
  }

  long delayToNanos(String party) {
    return delayNanos(delayOut, party);
  }

  private long delayNanos(Map<String, Long> delays, String party) {
    if (!hasNetworkFaults) {
      return 0;
    }
    synchronized (this) {
      return delays.getOrDefault(party, 0L);
    }
  }

  synchronized boolean isCut(String party) {
    return cutIn.contains(party) || cutOut.contains(party);
  }

  long diskDelayNanos() {
    return diskDelayNanos;
  }

  boolean diskFull() {
    return diskFull;
  }

  boolean hangs(String directory) {
    return hangingDisks.contains(directory);
  }

  BadSectors badSectors() {
    return badSectors;
  }

  void onHeal(Runnable task) {
    healListeners.add(task);
  }

  void forget(Runnable task) {
    healListeners.remove(task);
  }

  /** Describes the active faults for display. */
  public synchronized List<String> list() {
    List<String> active = new ArrayList<>();
    cutIn.forEach(party -> active.add("cut " + party + " in"));
    cutOut.forEach(party -> active.add("cut " + party + " out"));
    delayIn.forEach(
        (party, nanos) -> active.add("delay " + party + " " + nanos / 1_000_000 + " in"));
    delayOut.forEach(
        (party, nanos) -> active.add("delay " + party + " " + nanos / 1_000_000 + " out"));
    if (diskDelayNanos > 0) {
      active.add("slow-disk " + diskDelayNanos / 1_000_000);
    }
    if (diskFull) {
      active.add("full-disk");
    }
    hangingDisks.forEach(directory -> active.add("hang-disk " + directory));
    if (badSectors.isActive()) {
      active.add("bad-sectors");
    }
    return active;
  }
}
