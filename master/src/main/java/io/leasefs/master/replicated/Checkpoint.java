package io.leasefs.master.replicated;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.master.state.MetadataState;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/** Writes and reads checkpoints; the format is in this package's description. */
public final class Checkpoint {
  /** The newest format. */
  public static final int FORMAT = formatAt(FeatureLevel.NEWEST);

  private static final byte[] MAGIC = "LEASEFSC".getBytes(StandardCharsets.US_ASCII);
  private static final int BLOCK = 1 << 16;
  private static final int RECENT_TEXTS = 4096;

  private Checkpoint() {}

  /**
   * The format that is written at this level. A state that an old log has left below level 4 is
   * written like one at level 4, and its content has its own level.
   */
  static int formatAt(FeatureLevel level) {
    return switch (level.number()) {
      case 0, 1, 2, 3, 4 -> 13;
      case 5 -> 14;
      default -> throw new IllegalArgumentException("feature level " + level + " has no format");
    };
  }

  /** Writes a whole checkpoint and flushes; the caller makes it durable. */
  public static void write(MetadataState state, OutputStream out) throws IOException {
    try (StateSnapshot snapshot = state.snapshot()) {
      write(state.featureLevel(), snapshot::next, out);
    }
  }

  /** Writes pieces of content until the first empty one. */
  static void write(FeatureLevel level, Supplier<byte[]> content, OutputStream out)
      throws IOException {
    DataOutputStream file = new DataOutputStream(out);
    file.write(MAGIC);
    file.writeInt(formatAt(level));
    long total = 0;
    for (byte[] piece = content.get(); piece.length > 0; piece = content.get()) {
      for (int at = 0; at < piece.length; at += BLOCK) {
        int length = Math.min(BLOCK, piece.length - at);
        file.writeInt(length);
        file.writeInt(crc(piece, at, length));
        file.write(piece, at, length);
      }
      total += piece.length;
    }
    file.writeInt(0);
    file.writeInt(crc(total));
    file.writeLong(total);
    file.flush();
  }

  /** Reads a whole checkpoint. Throws CORRUPT if it is corrupt or has a newer format. */
  public static MetadataState read(InputStream in) throws IOException {
    DataInputStream file = new DataInputStream(in);
    byte[] magic = new byte[MAGIC.length];
    try {
      file.readFully(magic);
      if (!Arrays.equals(magic, MAGIC)) {
        throw damaged("wrong magic number");
      }
      int format = file.readInt();
      if (format < 1 || format > FORMAT) {
        throw damaged("format " + format + ", this version reads " + FORMAT);
      }
      Content content = new Content(file, format);
      MetadataState state = MetadataState.read(content);
      content.end();
      return state;
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (EOFException e) {
      throw damaged("it ends too early");
    } catch (LeaseFsException e) {
      throw e.code() == ErrorCode.CORRUPT ? e : damaged(String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException | IllegalStateException e) {
      throw damaged(String.valueOf(e.getMessage()));
    }
  }

  private static LeaseFsException damaged(String why) {
    return new LeaseFsException(ErrorCode.CORRUPT, "damaged checkpoint: " + why);
  }

  private static int crc(byte[] bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }

  private static int crc(long total) {
    return crc(ByteBuffer.allocate(Long.BYTES).putLong(total).array(), 0, Long.BYTES);
  }

  private static final class Content implements StateSource {
    private final DataInputStream file;
    private final int format;
    private final byte[] block = new byte[BLOCK];
    private final String[] recentTexts = new String[RECENT_TEXTS];
    private int at;
    private int length;
    private long total;

    Content(DataInputStream file, int format) {
      this.file = file;
      this.format = format;
    }

    @Override
    public int format() {
      return format;
    }

    @Override
    public long number() {
      long value = 0;
      for (int shift = 0; shift < 64; shift += 7) {
        byte next = get();
        value |= (long) (next & 0x7f) << shift;
        if (next >= 0) {
          return (value >>> 1) ^ -(value & 1);
        }
      }
      throw damaged("unterminated varint");
    }

    @Override
    public byte[] bytes() {
      long count = number();
      if (count < 0 || count > BLOCK) {
        throw damaged("a string of " + count + " bytes");
      }
      byte[] value = new byte[(int) count];
      for (int done = 0; done < value.length; ) {
        fill();
        int part = Math.min(value.length - done, length - at);
        System.arraycopy(block, at, value, done, part);
        at += part;
        done += part;
      }
      return value;
    }

    /** The names of servers, disks and users recur, and a running master shares them too. */
    @Override
    public String text() {
      String text = StateSource.super.text();
      int slot = Math.floorMod(text.hashCode(), recentTexts.length);
      if (!text.equals(recentTexts[slot])) {
        recentTexts[slot] = text;
      }
      return recentTexts[slot];
    }

    private byte get() {
      fill();
      return block[at++];
    }

    private void fill() {
      if (at == length) {
        nextBlock();
        if (length == 0) {
          throw damaged("its content ends too early");
        }
      }
    }

    private void nextBlock() {
      try {
        length = file.readInt();
        int crc = file.readInt();
        at = 0;
        if (length < 0 || length > BLOCK) {
          throw damaged("a block of " + length + " bytes");
        }
        if (length == 0) {
          long expected = file.readLong();
          if (crc(expected) != crc || expected != total) {
            throw damaged("it has " + total + " bytes of " + expected);
          }
          return;
        }
        file.readFully(block, 0, length);
        if (crc(block, 0, length) != crc) {
          throw damaged("wrong checksum near byte " + total);
        }
        total += length;
      } catch (EOFException e) {
        throw damaged("it ends too early");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    void end() {
      if (at != length) {
        throw damaged("unexpected data after the state");
      }
      nextBlock();
      if (length != 0) {
        throw damaged("unexpected data after the state");
      }
    }
  }
}
