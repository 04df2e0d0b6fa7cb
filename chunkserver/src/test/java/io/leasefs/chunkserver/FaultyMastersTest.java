package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.leasefs.chunkserver.fault.Faults;
import io.leasefs.chunkserver.fault.FaultyMasters;
import io.leasefs.chunkserver.fault.FaultyNetwork;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FaultyMastersTest {
  @ParameterizedTest
  @ValueSource(strings = {"in", "out"})
  void aCallAcrossAPartitionFailsAtItsDeadline(String direction) {
    VirtualTime time = new VirtualTime();
    Faults faults = new Faults();
    ClusterApi answering =
        Reflection.newProxy(ClusterApi.class, (_, _, _) -> CompletableFuture.completedFuture(null));
    ClusterApi master =
        new FaultyMasters(_ -> answering, new FaultyNetwork(faults, time, time))
            .connect(ServerAddress.parse("m1:1"));
    faults.command("cut", List.of("master", direction));

    CompletableFuture<?> call = master.findReservation(new ChunkHandle(1));
    assertThat(call).isNotDone();
    time.pass(5_000);

    assertThat(call.exceptionNow()).hasMessage("master does not answer");
  }
}
