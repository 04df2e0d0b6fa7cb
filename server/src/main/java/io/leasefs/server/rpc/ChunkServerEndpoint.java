package io.leasefs.server.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.ServerServiceDefinition;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.codec.ChunkCodec;
import io.leasefs.common.rpc.codec.ChunkMethods;
import io.leasefs.common.rpc.codec.Envelope;
import io.leasefs.common.rpc.codec.PeerStreamCodec;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.common.rpc.table.ChunkRpcs;
import io.leasefs.common.security.Caller;
import io.leasefs.proto.v1.CopyHeaderProto;
import io.leasefs.proto.v1.CopyRequestProto;
import io.leasefs.proto.v1.FrameHeaderProto;
import io.leasefs.proto.v1.IntroductionProto;
import io.leasefs.proto.v1.NamedAnswerProto;
import io.leasefs.proto.v1.PeerHeaderProto;
import io.leasefs.proto.v1.ReadHeaderProto;
import io.leasefs.proto.v1.ReadRequestProto;
import io.leasefs.server.rpc.auth.TokenCheck;
import io.leasefs.server.rpc.auth.WithheldChecksums;
import io.leasefs.server.security.TokenVerifier;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A chunkserver's service. The API is called on network threads and must not block. It may reply on
 * any thread.
 *
 * <p>The API limits the frames and messages in flight through the readiness of its streams, and
 * owns their payloads; see {@link PayloadPool}.
 */
public final class ChunkServerEndpoint extends RpcService {

  private static final int MAX_MESSAGE_BYTES = 4 << 20;

  private final ChunkApi chunks;
  private final Consumer<Object> tokenCheck;
  private final LongAdder directBytes = new LongAdder();
  private final LongAdder grpcBytes = new LongAdder();

  /** With a verifier, clients need access tokens. */
  public ChunkServerEndpoint(ChunkApi chunks, Optional<TokenVerifier> tokens) {
    super(MAX_MESSAGE_BYTES);
    this.tokenCheck = tokens.isPresent() ? new TokenCheck(tokens.get()) : request -> {};
    this.chunks = chunks;
  }

  /** Returns the payload bytes received from clients and peers over the data protocol. */
  public long directBytes() {
    return directBytes.sum();
  }

  /** Returns the payload bytes received from clients and peers over gRPC streams. */
  public long grpcBytes() {
    return grpcBytes.sum();
  }

  private LongAdder counter(ServerStream<?, ?> stream) {
    return stream.isDirect() ? directBytes : grpcBytes;
  }

  @Override
  public List<ServerServiceDefinition> services() {
    return List.of(
        ChunkRpcs.TABLE
            .bind(chunks, tokenCheck)
            .addMethod(ChunkMethods.MUTATE, ServerStream.handler("Mutate", FrameIntake::new))
            .addMethod(ChunkMethods.PEER, ServerStream.handler("Peer", PeerIntake::new))
            .addMethod(
                ChunkMethods.READ,
                new ServedRead.Kind<
                    ReadRequestProto, ChunkApi.ReadPart, ChunkApi.ReadEnd, ReadHeaderProto>(
                    "Read",
                    (request, sink) -> {
                      tokenCheck.accept(request);
                      return chunks.read(
                          ChunkCodec.toModel(WithheldChecksums.withoutGuess(request)), sink);
                    },
                    ChunkCodec::toProto,
                    ChunkCodec::toProto))
            .addMethod(
                ChunkMethods.COPY,
                new ServedRead.Kind<
                    CopyRequestProto, ChunkApi.CopyPart, ChunkApi.CopyEnd, CopyHeaderProto>(
                    "Copy",
                    (request, sink) -> chunks.copy(ChunkCodec.toModel(request), sink),
                    ChunkCodec::toProto,
                    ChunkCodec::toProto))
            .build());
  }

  /** Decodes a message, and releases its payload if it is malformed. */
  private static <H extends MessageLite, T> T decode(
      Envelope<H> message, Function<Envelope<H>, T> codec) {
    try {
      return codec.apply(message);
    } catch (RuntimeException e) {
      PayloadPool.release(message.payload());
      throw e;
    }
  }

  /** Receives a client's frames. */
  private final class FrameIntake implements ServerStream.Inbound<Envelope<FrameHeaderProto>> {
    private final ServerStream<Envelope<FrameHeaderProto>, NamedAnswerProto> stream;
    private final ChunkApi.FrameStream frames;
    private final LongAdder received;
    private final WithheldChecksums checksums = new WithheldChecksums();

    FrameIntake(ServerStream<Envelope<FrameHeaderProto>, NamedAnswerProto> stream) {
      this.stream = stream;
      this.received = counter(stream);
      this.frames =
          chunks.mutate(
              answer -> stream.send(checksums.shown(ChunkCodec.toProto(answer))), stream::end);
      frames.onReady(stream::pull);
    }

    @Override
    public void accept(Envelope<FrameHeaderProto> message) {
      received.add(message.payloadBytes());
      if (admit(message)) {
        frames.send(decode(message, ChunkCodec::toModelFrame));
      }
    }

    /** A stale token refuses one frame. An invalid one ends the stream, which is audited. */
    private boolean admit(Envelope<FrameHeaderProto> message) {
      FrameHeaderProto header = message.header();
      try {
        tokenCheck.accept(header);
        checksums.admitted(header);
        return true;
      } catch (LeaseFsException e) {
        PayloadPool.release(message.payload());
        if (e.code() == ErrorCode.PERMISSION) {
          throw e;
        }
        stream.send(
            ChunkCodec.toProto(
                new ChunkApi.NamedAnswer(
                    new ChunkHandle(header.getChunk()),
                    header.getSession(),
                    header.getSequence(),
                    new FrameAnswer.Refused(
                        e.code(), String.valueOf(e.getMessage()), e.reason()))));
        return false;
      }
    }

    @Override
    public boolean isReady() {
      return frames.isReady();
    }

    @Override
    public void close() {
      frames.close();
    }
  }

  /** Receives a peer's messages. */
  private final class PeerIntake implements ServerStream.Inbound<Envelope<PeerHeaderProto>> {
    private final PeerStreamCodec codec = new PeerStreamCodec();
    private final ChunkApi.PeerStream messages;
    private final LongAdder received;

    PeerIntake(ServerStream<Envelope<PeerHeaderProto>, Envelope<PeerHeaderProto>> stream) {
      this.received = counter(stream);
      this.messages = chunks.peer(answer -> reply(stream, answer), stream::end);
      messages.onReady(stream::pull);
    }

    private synchronized void reply(
        ServerStream<?, Envelope<PeerHeaderProto>> stream, PeerMessage answer) {
      stream.send(codec.encode(answer));
    }

    @Override
    public void accept(Envelope<PeerHeaderProto> message) {
      if (message.header().hasIntroduction()) {
        PayloadPool.release(message.payload());
        IntroductionProto introduction = message.header().getIntroduction();
        Caller.checkSender(introduction.getFrom());
        messages.introduce(
            new ServerId(introduction.getFrom()), ChunkCodec.listening(introduction));
      } else {
        received.add(message.payloadBytes());
        messages.send(decode(message, codec::decode));
      }
    }

    @Override
    public boolean isReady() {
      return messages.isReady();
    }

    @Override
    public void close() {
      messages.close();
    }
  }
}
