package io.leasefs.chunkserver.fault;

import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.pipeline.PeerPayloads;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.CopyEnd;
import io.leasefs.common.api.ChunkApi.CopyPart;
import io.leasefs.common.api.ChunkApi.CopyRequest;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.ChunkApi.PeerStream;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.ReplicaStatus;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.ForwardingChunkApi;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.ProbeAnswer;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Injects partitions and delays into the connections to and from other chunkservers. */
public final class FaultyPeers implements PeerConnector {
  private final PeerConnector inner;
  private final FaultyNetwork network;
  private final Faults faults;
  private final Consumer<ByteBuffer> payloads;

  /** Wraps a connector. {@code payloads} recycles the payload of every dropped incoming message. */
  public FaultyPeers(PeerConnector inner, FaultyNetwork network, Consumer<ByteBuffer> payloads) {
    this.payloads = payloads;
    this.inner = inner;
    this.network = network;
    this.faults = network.faults();
  }

  @Override
  public ChunkApi connect(ServerId peer, ServerAddress address) {
    return new FaultyPeer(inner.connect(peer, address), peer.name());
  }

  /** Faults take effect only over gRPC. */
  @Override
  public DirectReads directReads(ServerId peer) {
    return faults.affects(peer.name()) ? DirectReads.NONE : inner.directReads(peer);
  }

  /**
   * Wraps a stream that a peer opened to this server.
   *
   * @param accept creates the server's side of the stream, given the answer and failure callbacks
   */
  public PeerStream accepted(
      Consumer<PeerMessage> answers, Consumer<String> broken, Acceptor accept) {
    Inbound inbound = new Inbound(broken);
    inbound.opened(
        accept.accept(answer -> inbound.link.send(0, () -> answers.accept(answer)), broken));
    return inbound;
  }

  /** Accepts a stream, like {@link ChunkApi#peer}. */
  public interface Acceptor {
    PeerStream accept(Consumer<PeerMessage> answers, Consumer<String> broken);
  }

  private final class Inbound extends AcceptedStream<PeerStream> implements PeerStream {
    Inbound(Consumer<String> broken) {
      super(network, broken);
    }

    @Override
    public void introduce(ServerId sender, Map<ServerId, ServerAddress> listening) {
      party = sender.name();
      link.receive(0, () -> stream().introduce(sender, listening));
    }

    @Override
    public void send(PeerMessage message) {
      ByteBuffer payload = PeerPayloads.of(message);
      link.receive(
          payload.remaining(), () -> stream().send(message), () -> payloads.accept(payload));
    }
  }

  /** The faults leave out the requests of operators, which a peer never makes. */
  private final class FaultyPeer implements ForwardingChunkApi {
    private final ChunkApi peer;
    private final String name;

    FaultyPeer(ChunkApi peer, String name) {
      this.peer = peer;
      this.name = name;
    }

    @Override
    public ChunkApi server() {
      return peer;
    }

    @Override
    public PeerStream peer(Consumer<PeerMessage> answers, Consumer<String> broken) {
      FaultyStream link = network.link(() -> name, broken);
      PeerStream stream =
          peer.peer(
              answer -> link.receive(0, () -> answers.accept(answer)),
              why -> {
                if (link.end()) {
                  broken.accept(why);
                }
              });
      return new PeerStream() {
        @Override
        public void introduce(ServerId from, Map<ServerId, ServerAddress> listening) {
          link.send(0, () -> stream.introduce(from, listening));
        }

        @Override
        public void send(PeerMessage message) {
          link.send(
              PeerPayloads.of(message).remaining(),
              () -> stream.send(message),
              () -> {
                // The sender may recycle the payload as soon as this returns.
                PeerMessage copy = PeerPayloads.copy(message);
                return () -> stream.send(copy);
              });
        }

        @Override
        public boolean isReady() {
          return !link.out().isFull() && stream.isReady();
        }

        @Override
        public void onReady(Runnable task) {
          link.out().onDrained(task);
          stream.onReady(task);
        }

        @Override
        public void close() {
          boolean _ = link.end();
          stream.close();
        }

        @Override
        public void abort() {
          boolean _ = link.end();
          stream.abort();
        }
      };
    }

    @Override
    public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
      return network.call(name, () -> peer.copy(request, parts));
    }

    @Override
    public CompletableFuture<ProbeAnswer> probe(Optional<ServerId> from) {
      return network.call(name, () -> peer.probe(from));
    }

    @Override
    public long receivedBytes() {
      return faults.isCut(name) ? 0 : peer.receivedBytes();
    }

    @Override
    public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
      return peer.mutate(answers, broken);
    }

    @Override
    public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
      return network.call(name, () -> peer.read(request, parts));
    }

    @Override
    public CompletableFuture<Void> syncForPeer(
        ChunkHandle chunk, long version, Optional<ChunkSeal> seal) {
      return network.call(name, () -> peer.syncForPeer(chunk, version, seal));
    }

    @Override
    public CompletableFuture<Void> sync(
        ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
      return network.call(name, () -> peer.sync(chunk, version, seal, follows));
    }

    @Override
    public CompletableFuture<Void> storeChunks(
        DiskId disk, List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
      return network.call(name, () -> peer.storeChunks(disk, chunks, chain));
    }

    @Override
    public CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify) {
      return peer.inspect(chunk, verify);
    }
  }
}
