package io.leasefs.simulator.storm;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Optional;

/** A new file of one chunk, at which a {@link Situation} is aimed. */
final class Target {
  final StormFile file;
  final ChunkHandle chunk;
  private final SimulatedWorld world;

  /** The chunk is the file's if no other file has been created since. */
  Target(SimulatedWorld world, StormFile file) {
    this.world = world;
    this.file = file;
    this.chunk =
        world.chunks().stream()
            .filter(one -> world.read(view -> view.stripes().liveFile(one)).isPresent())
            .toList()
            .getLast()
            .handle();
  }

  Optional<ChunkEntry> entry() {
    return world.read(view -> view.chunk(chunk));
  }

  List<ChunkNode> members() {
    return entry().stream()
        .flatMap(entry -> entry.active().members().stream())
        .map(member -> world.chunkServers().node(member.server()))
        .toList();
  }

  /** The running servers without a member. */
  List<ChunkNode> others() {
    List<ChunkNode> members = members();
    return world.chunkServers().running().stream().filter(node -> !members.contains(node)).toList();
  }

  /** The server must have a replica. */
  ChunkStore diskAt(ChunkNode node) {
    return node.stores().stream().filter(disk -> disk.contains(chunk)).findFirst().orElseThrow();
  }

  /** The end of the name of a replica's data file. */
  List<String> dataFile() {
    return List.of(new ChunkNames(chunk).data());
  }
}
