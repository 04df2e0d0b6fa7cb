package io.leasefs.master.placement;

import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds a few candidates for {@link SpreadPlacement} to compare, at a cost that does not depend on
 * the size of the cluster. In a small cluster, the sample has every suitable server.
 *
 * <h2>Pools</h2>
 *
 * For each recent {@link SpaceNeed}, a pool has the servers that met it at their last {@link
 * #update}. Samples are drawn from the pool, so full and dead servers cost nothing. Each drawn
 * server is checked again, and leaves the pool if it no longer qualifies. An outdated pool can
 * therefore only overlook a server, and only until its next heartbeat.
 *
 * <h2>Racks</h2>
 *
 * A uniform sample may miss a small rack. Unless it has more unused racks than the chunk needs,
 * servers are added rack by rack until it has, or until all racks are in it. The policy can then
 * spread the chunk as well as if it saw every server.
 */
public final class CandidateSampler {
  /** The cluster as it is at the time of the call. */
  public interface Servers {
    List<ServerId> all();

    /** Null unless the server may take a replica. */
    @Nullable Candidate candidate(ServerId server);
  }

  /**
   * Where the new replicas should go.
   *
   * @param taken the racks of the existing replicas
   * @param sameHost the servers on the writer's host
   * @param sameRack the writer's rack, or empty
   */
  public record Spread(int count, List<String> taken, List<ServerId> sameHost, String sameRack) {
    /** Without a writer. */
    public Spread(int count, List<String> taken) {
      this(count, taken, List.of(), "");
    }
  }

  private static final int SMALL_CLUSTER = 24;
  private static final int SAMPLE_SIZE = 12;

  /** How many servers are compared on a host or rack that has to be in the sample. */
  private static final int CHOICES = 3;

  /** After this many draws, a search settles for the servers that it needs, without a choice. */
  private static final int MAX_DRAWS = 64;

  private static final int MAX_POOLS = 32;

  /** The least recently used comes first. */
  private final LinkedHashMap<SpaceNeed, ServerPool> pools =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  private final Servers servers;
  private long randomState;

  public CandidateSampler(Servers servers, long seed) {
    this.servers = servers;
    this.randomState = seed;
  }

  /** Call it after each heartbeat of the server, and after its removal. */
  public void update(ServerId server) {
    if (!pools.isEmpty()) {
      Candidate candidate = servers.candidate(server);
      pools.forEach((need, pool) -> update(pool, need, server, candidate));
    }
  }

  private static void update(
      ServerPool pool, SpaceNeed need, ServerId server, @Nullable Candidate candidate) {
    if (candidate != null && need.isMetBy(candidate)) {
      pool.add(server, candidate.rack());
    } else {
      pool.remove(server);
    }
  }

  /** Null unless the server may take a replica. */
  public @Nullable Candidate find(ServerId server) {
    return servers.candidate(server);
  }

  /** The number of suitable servers, or the limit if there are more. */
  public int countUpTo(int limit, SpaceNeed need, Predicate<ServerId> accepts) {
    Search search = new Search(need, accepts);
    search.draw(isSmall() ? servers.all() : pool(need).servers(nextSalt()), limit, limit);
    return search.finish().size();
  }

  /**
   * Returns fewer candidates than replicas only if there are no more.
   *
   * @param accepts must be cheap, because it is asked about servers until enough have passed
   */
  public List<Candidate> sample(SpaceNeed need, Predicate<ServerId> accepts, Spread spread) {
    Search search = new Search(need, accepts);
    if (isSmall()) {
      search.draw(servers.all(), SMALL_CLUSTER, SMALL_CLUSTER);
      return search.finish();
    }
    ServerPool pool = pool(need);
    int count = spread.count();
    search.draw(pool.servers(nextSalt()), count, Math.max(SAMPLE_SIZE, 2 * count));
    if (search.found.size() >= count) {
      search.draw(RandomSet.shuffled(spread.sameHost(), nextSalt()), 0, CHOICES);
      search.draw(pool.onRack(spread.sameRack(), nextSalt()), 0, CHOICES);
      addRacks(search, pool, spread);
    }
    return search.finish();
  }

  private void addRacks(Search search, ServerPool pool, Spread spread) {
    int count = spread.count();
    int unused = search.racksExcept(spread.taken());
    for (String rack : pool.racks(nextSalt())) {
      if (unused > count) {
        return;
      }
      int missing = Math.max(count, CHOICES) - search.onRack(rack);
      if (search.draw(pool.onRack(rack, nextSalt()), Math.min(count, missing), missing) > 0) {
        unused = search.racksExcept(spread.taken());
      }
    }
  }

  private boolean isSmall() {
    return servers.all().size() <= SMALL_CLUSTER;
  }

  private ServerPool pool(SpaceNeed exact) {
    SpaceNeed need = exact.roundedDown();
    ServerPool pool = pools.get(need);
    if (pool == null) {
      pool = new ServerPool();
      for (ServerId server : servers.all()) {
        update(pool, need, server, servers.candidate(server));
      }
      pools.put(need, pool);
      if (pools.size() > MAX_POOLS) {
        pools.pollFirstEntry();
      }
    }
    return pool;
  }

  private long nextSalt() {
    randomState += 0x9e3779b97f4a7c15L;
    return SpreadPlacement.mix(randomState, randomState >>> 30);
  }

  /** One sample, while it is being drawn. */
  private final class Search {
    private final Map<ServerId, Candidate> found = new LinkedHashMap<>();
    private final List<ServerId> unsuitable = new ArrayList<>();
    private final SpaceNeed need;
    private final Predicate<ServerId> accepts;

    Search(SpaceNeed need, Predicate<ServerId> accepts) {
      this.need = need;
      this.accepts = accepts;
    }

    /** Adds the wanted number of servers, or fewer if they are rare. Returns how many. */
    int draw(List<ServerId> from, int needed, int wanted) {
      int added = 0;
      for (int i = 0; i < from.size() && added < (i < MAX_DRAWS ? wanted : needed); i++) {
        ServerId server = from.get(i);
        if (accepts.test(server) && !found.containsKey(server)) {
          Candidate candidate = servers.candidate(server);
          if (candidate != null && need.isMetBy(candidate)) {
            found.put(server, candidate);
            added++;
          } else {
            unsuitable.add(server);
          }
        }
      }
      return added;
    }

    /** Slow servers do not count, so that the policy gets an alternative to them. */
    int onRack(String rack) {
      int count = 0;
      for (Candidate candidate : found.values()) {
        count += !candidate.slow() && candidate.rack().equals(rack) ? 1 : 0;
      }
      return count;
    }

    int racksExcept(List<String> taken) {
      Set<String> racks = new HashSet<>();
      for (Candidate candidate : found.values()) {
        if (!candidate.slow() && !taken.contains(candidate.rack())) {
          racks.add(candidate.rack());
        }
      }
      return racks.size();
    }

    List<Candidate> finish() {
      unsuitable.forEach(CandidateSampler.this::update);
      return List.copyOf(found.values());
    }
  }
}
