package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.FileId;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FormerWritersTest {
  private static final ClientKey CLIENT = new ClientKey(-1);
  private static final FileId LOG = new FileId(1);

  private final Set<FileId> inUse = new HashSet<>(Set.of(LOG));
  private final FormerWriters table = new FormerWriters(inUse::contains);

  @Test
  void onlyFilesWithChunksInUseStay() {
    table.add(LOG, CLIENT);
    for (long id = 2; id < 1_000; id++) {
      inUse.add(new FileId(id));
      table.add(new FileId(id), CLIENT);
      inUse.remove(new FileId(id));
    }
    assertThat(table.filesOf(CLIENT)).contains(LOG).hasSizeLessThan(4);
  }

  @Test
  void aFileWithTooManyWritersCountsForEveryClient() {
    for (int client = 0; client < FormerWriters.MAX_PER_FILE; client++) {
      table.add(LOG, new ClientKey(client));
    }
    assertThat(table.filesOf(CLIENT)).isEmpty();
    table.add(LOG, new ClientKey(100));
    table.add(LOG, new ClientKey(101));
    assertThat(table.filesOf(CLIENT)).containsExactly(LOG);
  }
}
