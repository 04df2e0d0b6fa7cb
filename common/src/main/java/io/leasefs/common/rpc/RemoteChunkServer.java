package io.leasefs.common.rpc;

import com.google.common.net.InetAddresses;
import io.grpc.Metadata;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.channel.ClientStream;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.CallHeaders;
import io.leasefs.common.rpc.codec.ChunkCodec;
import io.leasefs.common.rpc.codec.ChunkMethods;
import io.leasefs.common.rpc.codec.Envelope;
import io.leasefs.common.rpc.codec.PeerStreamCodec;
import io.leasefs.common.rpc.table.ChunkRpcs;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.CopyHeaderProto;
import io.leasefs.proto.v1.FrameHeaderProto;
import io.leasefs.proto.v1.NamedAnswerProto;
import io.leasefs.proto.v1.PartProto;
import io.leasefs.proto.v1.PeerHeaderProto;
import io.leasefs.proto.v1.ReadHeaderProto;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A client of one chunkserver. Thread-safe; never blocks. Futures and callbacks complete on network
 * threads.
 *
 * <p>A payload may be reused as soon as {@code send} returns; for received payloads, see {@code
 * PayloadPool}. The reason for a broken stream starts with {@code reset:} (the process or its port
 * is gone), {@code timeout:}, {@code refused: CODE:} or {@code closed:}.
 */
public final class RemoteChunkServer implements ChunkRpcs {
  private static final int MAX_MESSAGE_BYTES = 4 << 20;
  private static final int READY_BYTES = 1 << 20;

  private final RemoteCalls calls;
  private final String accessToken;

  /**
   * Creates a client of the chunkserver that advertises this address.
   *
   * @param timeoutNanos for calls other than data calls, which a {@code FailureDetector} must end
   */
  public RemoteChunkServer(Channels channels, ServerAddress address, long timeoutNanos) {
    Metadata callee = null;
    if (!InetAddresses.isInetAddress(address.host()) && !address.host().equals("localhost")) {
      callee = new Metadata();
      callee.put(CallHeaders.HOST, address.host());
    }
    this.calls =
        new RemoteCalls(
            channels, address, timeoutNanos, MAX_MESSAGE_BYTES, callee, ExpectedPeer.CHUNKSERVER);
    this.accessToken = "";
  }

  /**
   * Creates a client whose calls fail with UNREACHABLE if another server has the address.
   *
   * @param cluster the cluster id; empty if unknown
   */
  public RemoteChunkServer(
      Channels channels,
      ServerAddress address,
      long timeoutNanos,
      ServerId server,
      String cluster) {
    Metadata callee = new Metadata();
    callee.put(CallHeaders.SERVER, CallHeaders.encode(server.name()));
    if (!cluster.isEmpty()) {
      callee.put(CallHeaders.CLUSTER, CallHeaders.encode(cluster));
    }
    ExpectedPeer expected = new ExpectedPeer(Role.CHUNKSERVER, server.name());
    this.calls =
        new RemoteCalls(channels, address, timeoutNanos, MAX_MESSAGE_BYTES, callee, expected);
    this.accessToken = "";
  }

  private RemoteChunkServer(RemoteCalls calls, String accessToken) {
    this.accessToken = accessToken;
    this.calls = calls;
  }

  /** Creates a client of whichever chunkserver listens at this address. */
  public static RemoteChunkServer any(Channels channels, ServerAddress address, long timeoutNanos) {
    return new RemoteChunkServer(
        new RemoteCalls(
            channels, address, timeoutNanos, MAX_MESSAGE_BYTES, null, ExpectedPeer.CHUNKSERVER),
        "");
  }

  @Override
  public RemoteCalls calls() {
    return calls;
  }

  @Override
  public String accessToken() {
    return accessToken;
  }

  @Override
  public ChunkApi withAccessToken(String token) {
    return new RemoteChunkServer(calls, token);
  }

  @Override
  public long receivedBytes() {
    return calls.receivedBytes().sum();
  }

  @Override
  public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
    ClientStream<Envelope<FrameHeaderProto>, NamedAnswerProto> stream =
        calls.stream(
            ChunkMethods.MUTATE,
            READY_BYTES,
            answer -> answers.accept(ChunkCodec.toModel(answer)),
            broken);
    return new FrameStream() {
      @Override
      public void send(Frame frame) {
        send(frame, accessToken);
      }

      @Override
      public void send(Frame frame, String token) {
        stream.send(ChunkCodec.toProto(frame, token));
      }

      @Override
      public boolean isReady() {
        return stream.isReady();
      }

      @Override
      public void onReady(Runnable task) {
        stream.onReady(task);
      }

      @Override
      public void close() {
        stream.close();
      }

      @Override
      public void abort() {
        stream.abort();
      }
    };
  }

  @Override
  public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
    return new RemoteRead<>(
            calls,
            ChunkMethods.READ,
            parts,
            RemoteChunkServer::readPart,
            header -> ChunkCodec.toModel(header.getEnd()))
        .start(ChunkCodec.toProto(request, accessToken));
  }

  private static Optional<ReadPart> readPart(Envelope<ReadHeaderProto> message) {
    return message.header().hasEnd()
        ? Optional.empty()
        : Optional.of(ChunkCodec.toModelPart(message.header().getPart(), message.payload()));
  }

  @Override
  public PeerStream peer(Consumer<PeerMessage> answers, Consumer<String> broken) {
    PeerStreamCodec codec = new PeerStreamCodec();
    ClientStream<Envelope<PeerHeaderProto>, Envelope<PeerHeaderProto>> stream =
        calls.stream(
            ChunkMethods.PEER,
            READY_BYTES,
            message -> answers.accept(codec.decode(message)),
            broken);
    return new PeerStream() {
      @Override
      public void introduce(ServerId from, Map<ServerId, ServerAddress> listening) {
        stream.send(ChunkCodec.introduction(from, listening));
      }

      @Override
      public synchronized void send(PeerMessage message) {
        stream.send(codec.encode(message));
      }

      @Override
      public boolean isReady() {
        return stream.isReady();
      }

      @Override
      public void onReady(Runnable task) {
        stream.onReady(task);
      }

      @Override
      public void close() {
        stream.close();
      }

      @Override
      public void abort() {
        stream.abort();
      }
    };
  }

  @Override
  public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
    return new RemoteRead<>(
            calls,
            ChunkMethods.COPY,
            parts,
            RemoteChunkServer::copyPart,
            header -> ChunkCodec.toModel(header.getEnd()))
        .start(ChunkCodec.toProto(request));
  }

  private static Optional<CopyPart> copyPart(Envelope<CopyHeaderProto> message) {
    CopyHeaderProto header = message.header();
    if (header.hasEnd()) {
      return Optional.empty();
    }
    PartProto part = header.hasImage() ? header.getImage() : header.getData();
    return Optional.of(ChunkCodec.toModelCopyPart(header.hasImage(), part, message.payload()));
  }
}
