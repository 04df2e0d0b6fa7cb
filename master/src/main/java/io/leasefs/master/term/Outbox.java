package io.leasefs.master.term;

import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Commands waiting for each chunkserver. A new or changed command is sent at once and then repeated
 * until it is withdrawn or reaches its send limit.
 */
public final class Outbox {

  /** A server has at most one command per chunk and slot. */
  public enum Slot {
    RECONFIGURE,
    HOLDER,
    COPY,
    REPAIR,
    VERIFY,
    DELETE,
    SETTLED
  }

  private record Key(ChunkHandle chunk, Slot slot) {}

  private static final class Entry {
    final Command command;
    final int maxSends;
    long sentNanos;
    int sends;

    Entry(Command command, int maxSends) {
      this.command = command;
      this.maxSends = maxSends;
    }
  }

  private static final class ServerQueue {
    final LinkedHashMap<Key, Entry> unsent = new LinkedHashMap<>();

    /** Least recently sent first. */
    final LinkedHashMap<Key, Entry> sent = new LinkedHashMap<>();
  }

  private static final int MAX_COMMANDS_PER_RESPONSE = 1_024;

  private final Map<ServerId, ServerQueue> queues = new HashMap<>();
  private final SetMultimap<Key, ServerId> recipients =
      MultimapBuilder.hashKeys().treeSetValues().build();
  private final Set<ServerId> news = new TreeSet<>();
  private final long repeatNanos;

  public Outbox(long repeatNanos) {
    this.repeatNanos = repeatNanos;
  }

  /** Queues a command until it is withdrawn; no effect if an equal one is queued. */
  public void put(ServerId server, Slot slot, Command command) {
    put(server, slot, command, Integer.MAX_VALUE);
  }

  /** Queues a command that is sent a limited number of times. */
  public void put(ServerId server, Slot slot, Command command, int maxSends) {
    ServerQueue queue = queue(server);
    Key key = new Key(command.chunk(), slot);
    Entry before = queue.unsent.containsKey(key) ? queue.unsent.get(key) : queue.sent.get(key);
    if (before == null || !before.command.equals(command)) {
      queue.sent.remove(key);
      queue.unsent.putLast(key, new Entry(command, maxSends));
      recipients.put(key, server);
      news.add(server);
    }
  }

  /** Queues a command that is sent once, with the next response that the server gets anyway. */
  public void putForLater(ServerId server, Slot slot, Command command) {
    boolean hadUpdates = news.contains(server);
    put(server, slot, command, 1);
    if (!hadUpdates) {
      news.remove(server);
    }
  }

  /** Whether any server has a command in the chunk's slot. */
  public boolean has(ChunkHandle chunk, Slot slot) {
    return recipients.containsKey(new Key(chunk, slot));
  }

  /** Withdraws a command. */
  public void drop(ServerId server, ChunkHandle chunk, Slot slot) {
    Key key = new Key(chunk, slot);
    if (recipients.remove(key, server)) {
      queue(server).unsent.remove(key);
      queue(server).sent.remove(key);
    }
  }

  /** Makes these the only commands in the chunk's slot. */
  public void replace(ChunkHandle chunk, Slot slot, Map<ServerId, Command> commands) {
    for (ServerId server : List.copyOf(recipients.get(new Key(chunk, slot)))) {
      if (!commands.containsKey(server)) {
        drop(server, chunk, slot);
      }
    }
    commands.forEach((server, command) -> put(server, slot, command));
  }

  /** Withdraws all commands for a purged chunk except deletions. */
  public void dropGone(ChunkHandle chunk) {
    for (Slot slot : Slot.values()) {
      if (slot != Slot.DELETE) {
        replace(chunk, slot, Map.of());
      }
    }
  }

  /** The servers that may have gained unsent commands since the last call. */
  public List<ServerId> drainUpdates() {
    List<ServerId> drained = List.copyOf(news);
    news.clear();
    return drained;
  }

  /** Whether a command has not been sent yet. */
  public boolean hasUpdates(ServerId server) {
    return !queue(server).unsent.isEmpty();
  }

  public boolean isEmpty(ServerId server) {
    return !hasUpdates(server) && queue(server).sent.isEmpty();
  }

  /** Marks all commands as unsent, after the server has reconnected. */
  public void resend(ServerId server) {
    ServerQueue queue = queue(server);
    queue.sent.values().forEach(entry -> entry.sends = 0);
    queue.sent.reversed().forEach(queue.unsent::putFirst);
    queue.sent.clear();
  }

  /** The commands for one response: those due for repetition, then new ones. */
  public List<Command> take(ServerId server, long now) {
    ServerQueue queue = queue(server);
    List<Map.Entry<Key, Entry>> due = new ArrayList<>();
    while (due.size() < MAX_COMMANDS_PER_RESPONSE / 2
        && !queue.sent.isEmpty()
        && now - queue.sent.firstEntry().getValue().sentNanos >= repeatNanos) {
      due.add(queue.sent.pollFirstEntry());
    }
    while (due.size() < MAX_COMMANDS_PER_RESPONSE && !queue.unsent.isEmpty()) {
      due.add(queue.unsent.pollFirstEntry());
    }
    List<Command> commands = new ArrayList<>();
    for (Map.Entry<Key, Entry> one : due) {
      Entry entry = one.getValue();
      commands.add(entry.command);
      entry.sentNanos = now;
      if (++entry.sends < entry.maxSends) {
        queue.sent.put(one.getKey(), entry);
      } else {
        drop(server, one.getKey().chunk(), one.getKey().slot());
      }
    }
    if (hasUpdates(server)) {
      news.add(server);
    }
    return commands;
  }

  private ServerQueue queue(ServerId server) {
    return queues.computeIfAbsent(server, _ -> new ServerQueue());
  }
}
