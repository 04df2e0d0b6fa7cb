package io.leasefs.common.rpc.data;

import io.leasefs.common.rpc.data.DataFormat.PacketType;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Feeds a stream to a {@link PacketReader} with random splits and pauses, and checks the result.
 */
public final class PacketChecker implements PacketReader.Source, PacketReader.Receiver {
  /** Inputs up to this size may get direct buffers, which only a garbage collection frees. */
  private static final int DIRECT_BYTES = 64 << 10;

  private final ByteBuffer stream;
  private final Random random;
  private final CountingPayloads payloads;
  private final ByteArrayOutputStream delivered = new ByteArrayOutputStream();
  private boolean wanted = true;

  private PacketChecker(byte[] bytes, Random random, boolean direct) {
    this.stream = ByteBuffer.wrap(bytes);
    this.random = random;
    this.payloads = new CountingPayloads(direct);
  }

  /** Returns valid streams. */
  public static List<byte[]> samples() {
    return List.of(
        join(
            packet(PacketType.OPEN, new byte[9], new byte[0]),
            packet(PacketType.MESSAGE, new byte[3], new byte[40]),
            packet(PacketType.END, new byte[0], new byte[0])),
        join(
            packet(PacketType.PING, new byte[0], new byte[0]),
            packet(PacketType.MESSAGE, new byte[0], new byte[300]),
            packet(PacketType.CLOSE, new byte[2], new byte[0])));
  }

  /** Checks arbitrary bytes, which also determine the splits. */
  public static void check(byte[] bytes) {
    Random random = new Random(Arrays.hashCode(bytes));
    boolean small = bytes.length <= DIRECT_BYTES && validPrefix(bytes).complete();
    check(bytes, random, small && random.nextBoolean());
  }

  /** Fails unless exactly the valid packets are delivered and every payload is returned. */
  static void check(byte[] bytes, Random random, boolean direct) {
    PacketChecker checker = new PacketChecker(bytes, random, direct);
    boolean refused = checker.readAll();
    Prefix expected = validPrefix(bytes);
    if (refused != expected.invalid()
        || !Arrays.equals(checker.delivered.toByteArray(), Arrays.copyOf(bytes, expected.end()))) {
      throw new AssertionError(
          "read " + checker.delivered.size() + " bytes, refused=" + refused + ", not " + expected);
    }
    if (checker.payloads.lent() != 0) {
      throw new AssertionError("a payload was not returned");
    }
  }

  /** The whole valid packets end at {@code end}; an invalid prefix or nothing may follow. */
  private record Prefix(int end, boolean invalid, boolean complete) {}

  private static Prefix validPrefix(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int at = 0;
    while (bytes.length - at >= 8) {
      long payload = Integer.toUnsignedLong(in.getInt(at + 4));
      long length = (in.getInt(at) & 0xffffff) + payload;
      int code = bytes[at];
      if (code < 1 || code > 5 || length > (1280 << 10) || (payload > 0 && code != 2)) {
        return new Prefix(at, true, false);
      }
      if (length > bytes.length - at - 8) {
        break;
      }
      at += 8 + (int) length;
    }
    return new Prefix(at, false, at == bytes.length);
  }

  /** Returns whether the reader refused the stream. */
  private boolean readAll() {
    ByteBuffer buffer = ByteBuffer.allocate(PacketReader.BUFFER_BYTES).limit(0);
    PacketReader reader = new PacketReader(this, random.nextBoolean(), payloads, buffer);
    try {
      while (true) {
        if (reader.read(this) == PacketReader.Stop.PAUSED) {
          wanted = true;
        }
      }
    } catch (EOFException end) {
      return false;
    } catch (ProtocolException refused) {
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      reader.close();
    }
  }

  @Override
  public int read(ByteBuffer target) {
    if (!target.hasRemaining()) {
      throw new AssertionError("a read into a full buffer");
    }
    if (!stream.hasRemaining()) {
      return -1;
    }
    int most = Math.min(target.remaining(), stream.remaining());
    int count = Math.min(most, random.nextInt(2 << random.nextInt(18)));
    target.put(stream.array(), stream.position(), count);
    stream.position(stream.position() + count);
    return count;
  }

  @Override
  public boolean wantsMessage() {
    return wanted;
  }

  @Override
  public void onPacket(PacketType type, byte[] header, ByteBuffer payload) {
    if (type == PacketType.MESSAGE && !wanted) {
      throw new AssertionError("an unwanted message was delivered");
    }
    byte[] body = new byte[payload.remaining()];
    payload.get(body);
    payloads.giveBack(payload);
    delivered.writeBytes(packet(type, header, body));
    wanted = random.nextBoolean();
  }

  /** Encodes one packet. */
  public static byte[] packet(PacketType type, byte[] header, byte[] payload) {
    return join(prefix(type.code, header.length, payload.length), header, payload);
  }

  static byte[] prefix(int code, int headerBytes, int payloadBytes) {
    return ByteBuffer.allocate(8).putInt(code << 24 | headerBytes).putInt(payloadBytes).array();
  }

  static byte[] join(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(all::writeBytes);
    return all.toByteArray();
  }
}
