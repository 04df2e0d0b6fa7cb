package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Effects.Table;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.RandomOperations;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Compares the effects of random entries with the difference between the states around them. */
class EffectsTest {
  private static final int SEEDS = 16;
  private static final int STEPS = 1500;
  private static final long TERM = 3;

  @Test
  void entryReportsEveryChunkAndTableThatItChanges() {
    int changedChunks = 0;
    int freedChunks = 0;
    Set<Table> changedTables = EnumSet.noneOf(Table.class);
    for (int seed = 1; seed <= SEEDS; seed++) {
      MetadataState state = new MetadataState();
      RandomOperations random = new RandomOperations(new Random(seed), state);
      Map<ChunkHandle, Object> chunks = chunks(state);
      for (int step = 1; step <= STEPS; step++) {
        Operation operation = random.next();
        Map<ChunkHandle, Object> chunksBefore = chunks;
        Map<Table, Object> tablesBefore = tables(state);
        var _ = state.apply(state.nextOrdinal(step), TERM, operation);
        chunks = chunks(state);
        Effects effects = state.effects();
        String where = "seed %d step %d: %s";

        Set<Table> tables = differing(tablesBefore, tables(state));
        assertThat(Sets.difference(tables, effects.tables()))
            .as(where, seed, step, operation)
            .isEmpty();
        changedTables.addAll(tables);
        if (operation instanceof Operation.RaiseGeneration) {
          continue; // The leader's state is rebuilt.
        }
        Set<ChunkHandle> unreported = differing(chunksBefore, chunks);
        changedChunks += unreported.size();
        effects.changed().forEach(unreported::remove);
        effects.routine().stream()
            .filter(chunk -> !chunksBefore.containsKey(chunk))
            .forEach(unreported::remove);
        // A new reservation concerns only its proposer.
        state.reservedCopies().forEach(unreported::remove);
        assertThat(unreported).as(where, seed, step, operation).isEmpty();
        assertThat(effects.freed())
            .as(where, seed, step, operation)
            .allMatch(chunk -> state.chunk(chunk).isEmpty() && effects.changed().contains(chunk));
        freedChunks += effects.freed().size();
      }
    }
    assertThat(changedChunks).isGreaterThan(1000);
    assertThat(freedChunks).isPositive();
    assertThat(changedTables).contains(Table.SERVER_SESSIONS, Table.SERVER_MODES, Table.MIRRORS);
  }

  /** All that the leader's components derive their work for a chunk from. */
  private static Map<ChunkHandle, Object> chunks(StateView state) {
    Map<ChunkHandle, Object> records = new HashMap<>();
    state.reservedCopies().forEach(copy -> records.put(copy, "reserved"));
    state.spares().forEach(spare -> records.put(spare, state.spare(spare)));
    for (ChunkEntry chunk : state.chunksAfter(new ChunkHandle(0), 100_000)) {
      Optional<FileEntry> file = state.file(chunk.spec().file());
      records.put(
          chunk.handle(),
          List.of(
              chunk,
              state.stripes().of(chunk.handle()),
              file.map(FileEntry::replication),
              file.filter(_ -> !chunk.isSealed()).map(FileEntry::fenceFloor)));
    }
    return records;
  }

  private static Map<Table, Object> tables(StateView state) {
    return Map.of(
        Table.SERVER_SESSIONS,
        state.servers().stream()
            .map(one -> List.of(one.server(), one.session(), state.stoppedMillis(one.server())))
            .toList(),
        Table.SERVER_MODES,
        state.servers().stream().filter(one -> one.draining()).map(one -> one.server()).toList(),
        Table.MIRRORS,
        List.copyOf(state.mirrors().all()),
        Table.REVOKED_IDENTITIES,
        List.copyOf(state.identities().revoked(0).names()));
  }

  private static <K> Set<K> differing(Map<K, Object> before, Map<K, Object> after) {
    Set<K> keys = new HashSet<>(Sets.union(before.keySet(), after.keySet()));
    keys.removeIf(key -> Objects.equals(before.get(key), after.get(key)));
    return keys;
  }
}
