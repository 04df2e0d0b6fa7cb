package io.leasefs.common.api;

import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A decorator of the calls about chunks, which passes the other calls on to the server. */
public interface ForwardingChunkApi extends ChunkApi {
  ChunkApi server();

  @Override
  default PeerStream peer(Consumer<PeerMessage> answers, Consumer<String> broken) {
    return server().peer(answers, broken);
  }

  @Override
  default CompletableFuture<ProbeAnswer> probe(Optional<ServerId> from) {
    return server().probe(from);
  }

  @Override
  default long receivedBytes() {
    return server().receivedBytes();
  }

  @Override
  default CompletableFuture<List<ClusterEvent>> events(long after, int limit) {
    return server().events(after, limit);
  }

  @Override
  default CompletableFuture<List<String>> fault(String command, List<String> arguments) {
    return server().fault(command, arguments);
  }

  @Override
  default CompletableFuture<Void> scrub(DiskId disk) {
    return server().scrub(disk);
  }

  @Override
  default CompletableFuture<Void> changeDisk(DiskChange change, String disk) {
    return server().changeDisk(change, disk);
  }
}
