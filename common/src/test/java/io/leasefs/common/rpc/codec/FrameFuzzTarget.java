package io.leasefs.common.rpc.codec;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import io.grpc.StatusRuntimeException;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.fixture.PacketChecker;
import io.leasefs.common.fixture.SampleMessages;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.proto.v1.CopyHeaderProto;
import io.leasefs.proto.v1.FrameHeaderProto;
import io.leasefs.proto.v1.HeartbeatRequest;
import io.leasefs.proto.v1.PeerHeaderProto;
import io.leasefs.proto.v1.ReadHeaderProto;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** The messages of the data path and heartbeats. An input's first byte selects the parser. */
public final class FrameFuzzTarget implements Supplier<List<byte[]>>, Consumer<byte[]> {
  private static final byte[] TOKEN = new byte[DirectReadFormat.TOKEN_BYTES];

  private enum Kind {
    MUTATE,
    PEER,
    READ,
    COPY,
    HEARTBEAT,
    DIRECT_READ,
    PACKETS
  }

  private static final List<Kind> KINDS = List.of(Kind.values());

  @Override
  public List<byte[]> get() {
    List<byte[]> seeds = new ArrayList<>();
    for (int variant = 0; variant < PeerHeaderProto.getDescriptor().getFields().size(); variant++) {
      seeds.add(envelope(Kind.MUTATE, FrameHeaderProto.getDefaultInstance(), variant));
      seeds.add(envelope(Kind.PEER, PeerHeaderProto.getDefaultInstance(), variant));
      seeds.add(envelope(Kind.READ, ReadHeaderProto.getDefaultInstance(), variant));
      seeds.add(envelope(Kind.COPY, CopyHeaderProto.getDefaultInstance(), variant));
      seeds.add(
          input(
              Kind.HEARTBEAT,
              SampleMessages.of(HeartbeatRequest.getDefaultInstance(), variant).toByteArray()));
    }
    ByteBuffer request = ByteBuffer.allocate(DirectReadFormat.SECURE_REQUEST_BYTES);
    DirectReadFormat.putRequest(
        request,
        TOKEN,
        new DirectReads.ChunkRange(new ChunkHandle(1), new ChunkSeal(1, 100, 0), 10, 20));
    request.put((byte) 1).put((byte) 't'); // the access token
    seeds.add(input(Kind.DIRECT_READ, request.array()));
    PacketChecker.samples().forEach(packets -> seeds.add(input(Kind.PACKETS, packets)));
    return seeds;
  }

  private static byte[] envelope(Kind kind, Message prototype, int variant) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeMessage(1, SampleMessages.of(prototype, variant));
      out.writeByteArray(2, new byte[1]);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return input(kind, bytes.toByteArray());
  }

  private static byte[] input(Kind kind, byte[] body) {
    return ByteBuffer.allocate(1 + body.length).put((byte) KINDS.indexOf(kind)).put(body).array();
  }

  @Override
  public void accept(byte[] input) {
    InputStream in = new ByteArrayInputStream(input, 1, input.length - 1);
    try {
      switch (KINDS.get(Math.floorMod(input[0], KINDS.size()))) {
        case MUTATE -> decode(ChunkMethods.MUTATE.parseRequest(in), ChunkCodec::toModelFrame);
        case PEER -> decode(ChunkMethods.PEER.parseRequest(in), ChunkCodec::toModelMessage);
        case READ ->
            decode(
                ChunkMethods.READ.parseResponse(in),
                reply ->
                    reply.header().hasEnd()
                        ? ChunkCodec.toModel(reply.header().getEnd())
                        : ChunkCodec.toModelPart(reply.header().getPart(), reply.payload()));
        case COPY ->
            decode(
                ChunkMethods.COPY.parseResponse(in),
                reply -> ChunkCodec.toModel(reply.header().getEnd()));
        case HEARTBEAT -> ClusterCodec.toModel(HeartbeatRequest.parseFrom(in));
        case DIRECT_READ ->
            directRead(Arrays.copyOf(in.readAllBytes(), DirectReadFormat.SECURE_REQUEST_BYTES));
        case PACKETS -> PacketChecker.check(in.readAllBytes());
      }
    } catch (IOException
        | StatusRuntimeException
        | LeaseFsException
        | IllegalArgumentException refused) {
      // The transport reports each of these as a malformed message.
    }
  }

  private static <H extends Message> void decode(
      Envelope<H> envelope, Function<Envelope<H>, Object> codec) {
    try {
      Objects.requireNonNull(codec.apply(envelope));
    } finally {
      PayloadPool.release(envelope.payload());
    }
  }

  private static void directRead(byte[] request) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(request);
    DirectReads.ChunkRange range = DirectReadFormat.getRequest(in, TOKEN);
    if (range.offset() < 0
        || range.end() <= range.offset()
        || range.end() > range.seal().lengthBytes()
        || range.end() - range.offset() > DirectReadFormat.MAX_LENGTH) {
      throw new AssertionError("accepted " + range);
    }
    String accessToken = DirectReadFormat.getAccessToken(in);
    if (accessToken.length() > DirectReadFormat.MAX_ACCESS_TOKEN_BYTES || in.hasRemaining()) {
      throw new AssertionError("misread the access token " + accessToken);
    }
  }
}
