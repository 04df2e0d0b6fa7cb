package io.leasefs.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.cli.doctor.Finding.Level;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.Links;
import io.leasefs.proto.v1.LinkTargetProto;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PassTest {
  @Test
  void thousandServersThatNeverAnswerEndAtTheLimit() throws InterruptedException {
    List<LinkTargetProto> servers =
        IntStream.range(0, 1000)
            .mapToObj(i -> Links.chunkserver(new ServerId("cs" + i), new ServerAddress("host", i)))
            .toList();
    assertThat(
            Pass.run(
                Check.PORTS,
                servers,
                8,
                Duration.ofMillis(20),
                _ -> DiagnosticsClient.await(new CompletableFuture<Void>())))
        .hasSize(1000)
        .allMatch(finding -> finding.level() == Level.ERROR);
  }
}
