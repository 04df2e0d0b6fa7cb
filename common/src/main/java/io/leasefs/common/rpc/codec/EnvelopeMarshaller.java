package io.leasefs.common.rpc.codec;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.leasefs.common.rpc.data.PayloadPool;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Marshals {@link Envelope}s for gRPC. The bytes are plain protobuf, but the payload must come
 * last. It is received into a buffer of {@link PayloadPool}. Thread-safe.
 */
final class EnvelopeMarshaller<H extends MessageLite>
    implements MethodDescriptor.Marshaller<Envelope<H>> {
  private static final int HEADER_TAG = 1 << 3 | 2;
  private static final int PAYLOAD_TAG = 2 << 3 | 2;
  private static final int COPY_BYTES = 16 << 10;

  private final Parser<H> parser;
  private final PayloadPool pool;

  EnvelopeMarshaller(Parser<H> parser, PayloadPool pool) {
    this.parser = parser;
    this.pool = pool;
  }

  @Override
  public InputStream stream(Envelope<H> envelope) {
    int payloadBytes = envelope.payloadBytes();
    int size = CodedOutputStream.computeMessageSize(1, envelope.header());
    if (payloadBytes > 0) {
      size += 1 + CodedOutputStream.computeUInt32SizeNoTag(payloadBytes) + payloadBytes;
    }
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    envelope.write(payload -> {
      try {
        out.writeMessage(1, envelope.header());
        if (payloadBytes > 0) {
          out.writeBytes(2, UnsafeByteOperations.unsafeWrap(payload));
        }
      } catch (IOException impossible) {
        throw new UncheckedIOException(impossible);
      }
    });
    return new ByteArrayInputStream(bytes);
  }

  Envelope<H> parse(byte[] header, ByteBuffer payload) throws InvalidProtocolBufferException {
    return new Envelope<>(parser.parseFrom(header), payload);
  }

  @Override
  public Envelope<H> parse(InputStream in) {
    try {
      int tag = in.read();
      H header = parser.parseFrom(in.readNBytes(tag == HEADER_TAG ? readLength(in) : 0));
      tag = tag == HEADER_TAG ? in.read() : tag;
      if (tag < 0) {
        return Envelope.of(header);
      }
      if (tag != PAYLOAD_TAG) {
        throw new IOException("field tag " + tag + " instead of the payload");
      }
      int length = readLength(in);
      if (length != in.available()) {
        throw new IOException("the payload is not the last field");
      }
      return new Envelope<>(header, readPayload(in, length));
    } catch (IOException e) {
      throw Status.INTERNAL.withDescription("malformed message: " + e).asRuntimeException();
    }
  }

  private static int readLength(InputStream in) throws IOException {
    int first = in.read();
    int length = first < 0 ? -1 : CodedInputStream.readRawVarint32(first, in);
    if (length < 0 || length > in.available()) {
      throw new EOFException("a field of " + length + " bytes in a rest of " + in.available());
    }
    return length;
  }

  private ByteBuffer readPayload(InputStream in, int length) throws IOException {
    ByteBuffer payload = pool.take(length);
    byte[] part = new byte[Math.min(length, COPY_BYTES)];
    try {
      while (payload.hasRemaining()) {
        int count = in.read(part);
        if (count < 0) {
          throw new EOFException("the payload ends early");
        }
        payload.put(part, 0, count);
      }
    } catch (IOException | RuntimeException e) {
      pool.giveBack(payload);
      throw e;
    }
    return payload.flip();
  }
}
