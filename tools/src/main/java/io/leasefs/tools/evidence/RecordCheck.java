package io.leasefs.tools.evidence;

import com.google.common.collect.Maps;
import io.leasefs.tools.evidence.Evidence.Acknowledged;
import io.leasefs.tools.evidence.Evidence.Copy;
import io.leasefs.tools.evidence.Evidence.Found;
import io.leasefs.tools.evidence.Evidence.Refused;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Checks that every acknowledged record is in its file exactly once and in order.
 *
 * @param lost acknowledged records that are not in the file
 * @param doubled records that are in the file more than once, or although they were refused
 * @param outOfOrder records that follow a later one of the same client, or whose offset is not
 *     above the previous record's
 * @param strange malformed records, and records that no client can have sent, given that each waits
 *     for an answer before it sends the next
 */
public record RecordCheck(long lost, long doubled, long outOfOrder, long strange) {
  private record Name(String file, int client, long number) {}

  public static RecordCheck of(
      List<Acknowledged> acknowledged, List<Refused> refused, List<Found> foundInOrder) {
    Map<Name, Integer> times = new HashMap<>();
    long outOfOrder = 0;
    Map<String, Long> newest = new HashMap<>();
    Map<String, Long> ends = new HashMap<>();
    for (Found found : foundInOrder) {
      times.merge(new Name(found.file(), found.client(), found.number()), 1, Integer::sum);
      String stream = found.file() + "#" + found.client();
      long before = newest.getOrDefault(stream, 0L);
      newest.put(stream, Math.max(before, found.number()));
      Long end = ends.put(found.file(), found.offset());
      if (found.number() < before || (end != null && found.offset() <= end)) {
        outOfOrder++;
      }
    }
    long strange = strange(acknowledged, refused, foundInOrder);
    long lost = 0;
    for (Acknowledged record : acknowledged) {
      if (!times.containsKey(new Name(record.file(), record.client(), record.number()))) {
        lost++;
      }
    }
    long doubled = times.values().stream().filter(n -> n > 1).count();
    for (Refused record : refused) {
      if (times.containsKey(new Name(record.file(), record.client(), record.number()))) {
        doubled++;
      }
    }
    return new RecordCheck(lost, doubled, outOfOrder, strange);
  }

  /** Reports lost, doubled and reordered records. */
  public void reportTo(Checks checks) {
    checks.safety(lost == 0, lost + " acknowledged records are lost");
    checks.safety(doubled == 0, doubled + " records are in the file more often than they may be");
    checks.safety(outOfOrder == 0, outOfOrder + " records are out of order");
  }

  private static long strange(
      List<Acknowledged> acknowledged, List<Refused> refused, List<Found> all) {
    Map<String, Long> answered = new HashMap<>();
    for (Acknowledged record : acknowledged) {
      answered.merge(record.file() + "#" + record.client(), record.number(), Math::max);
    }
    for (Refused record : refused) {
      answered.merge(record.file() + "#" + record.client(), record.number(), Math::max);
    }
    return all.stream()
        .filter(found ->
            found.client() < 0
                || found.number()
                    > answered.getOrDefault(found.file() + "#" + found.client(), 0L) + 1)
        .count();
  }

  /** Returns the chunks of which fewer than two replicas were read, including those with none. */
  public static List<String> uncompared(List<Acknowledged> acknowledged, List<Copy> copies) {
    Map<String, Set<String>> servers = new TreeMap<>();
    acknowledged.forEach(record -> servers.computeIfAbsent(record.chunk(), c -> new TreeSet<>()));
    for (Copy copy : copies) {
      servers.computeIfAbsent(copy.chunk(), c -> new TreeSet<>()).add(copy.server());
    }
    return List.copyOf(Maps.filterValues(servers, read -> read.size() < 2).keySet());
  }

  /** Returns the chunks whose replicas differ. */
  public static List<String> differing(List<Copy> copies) {
    Map<String, Set<String>> contents = new TreeMap<>();
    for (Copy copy : copies) {
      contents
          .computeIfAbsent(copy.chunk(), c -> new TreeSet<>())
          .add(copy.lengthBytes() + " " + copy.checksum());
    }
    return List.copyOf(Maps.filterValues(contents, different -> different.size() > 1).keySet());
  }
}
