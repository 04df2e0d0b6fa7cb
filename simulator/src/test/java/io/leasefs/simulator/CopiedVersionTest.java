package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Versions;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.workload.PlainClient;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A file is replaced, and its former version is copied back from the trash. */
class CopiedVersionTest {
  private static final FilePath FILE = FilePath.ROOT.child("f");

  @AutoClose private final Script script = new Script(1, 3);

  @Test
  void copyKeepsItsDataAfterTheEntryIsPurged() {
    script.world.kill(script.clientHost(1));
    PlainClient client = new PlainClient(script.world, script.clientHost(1).begin());
    await(client.put(FILE, UTF_8.encode("old")));
    await(client.put(FILE, UTF_8.encode("new")));
    var query = new Versions.Query(Versions.Listing.TRASH, FILE, 0, "");
    Versions.Page trash = await(client.router.ask("trash", to -> to.listVersions(query)));
    long entry = trash.items().getFirst().store().entry();

    await(client.change(FILE, new PathChange.CopyVersion(entry, FILE, true, false)));
    await(client.change(FILE, new PathChange.PurgeEntry(entry)));
    script.pass(60 * SECOND);

    assertThat(UTF_8.decode(await(client.read(FILE))).toString()).isEqualTo("old");
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(30 * SECOND, "the call ends", call::isDone);
    assertThat(call).isCompleted();
    return call.join();
  }
}
