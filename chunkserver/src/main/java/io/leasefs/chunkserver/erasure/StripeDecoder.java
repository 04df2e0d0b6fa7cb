package io.leasefs.chunkserver.erasure;

import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Frame;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes ranges of one member of a stripe from the others. When a source fails, another is asked.
 * An urgent read also hedges against slow ones. Thread-safe; never blocks.
 */
public final class StripeDecoder {
  /** Whole blocks, and too small for the garbage collector's special handling of large arrays. */
  public static final int SLICE_BYTES = 7 * Frame.PIECE;

  private static final long HEDGE_NANOS = 500_000_000L;

  /** A computed range and the members that it came from, which count as zeros beyond their ends. */
  public record Slice(ByteBuffer payload, SortedMap<Integer, byte[]> inputs) {}

  private final Decoding context;
  private final Erasure.Reconstruction member;
  private final Executor mailbox;
  private final BooleanSupplier urgent;

  /** Those that have failed or were slow come last. Confined to the mailbox. */
  private final SequencedSet<Erasure.Source> sources;

  /**
   * @param urgent whether the reads may compete with those of clients
   */
  public StripeDecoder(Decoding context, Erasure.Reconstruction member, BooleanSupplier urgent) {
    this.urgent = urgent;
    this.context = context;
    this.member = member;
    this.mailbox = new SerialExecutor(context.executor());
    this.sources = new LinkedHashSet<>(member.sources());
  }

  /** Whether this server has one of the other members. */
  public boolean hasSourceAt(ServerId server) {
    return member.sources().stream().anyMatch(source -> source.server().equals(server));
  }

  public ChunkSeal seal() {
    return member.seal();
  }

  /**
   * Computes the first slice of a range, or only its first block if the sources are corrupt in
   * different ones. Fails with CORRUPT if too many sources are corrupt, or else with UNREACHABLE.
   */
  public CompletableFuture<Slice> read(long offset, long end) {
    long limit = Math.min(end, offset - offset % Frame.PIECE + SLICE_BYTES);
    Gathering gathering = new Gathering(offset, (int) (limit - offset));
    mailbox.execute(gathering::begin);
    long blockEnd = offset - offset % Frame.PIECE + Frame.PIECE;
    return gathering.result.exceptionallyCompose(_ ->
        gathering.metCorruption && blockEnd < limit ? read(offset, blockEnd) : gathering.result);
  }

  /** Collects one range from enough sources. Confined to the mailbox. */
  private final class Gathering {
    final CompletableFuture<Slice> result = new CompletableFuture<>();
    private final long offset;
    private final int length;
    private final List<Erasure.Source> unasked = new ArrayList<>();
    private final List<Erasure.Source> awaited = new ArrayList<>();
    private final SortedMap<Integer, byte[]> inputs = new TreeMap<>();
    private Scheduler.Cancellable timer = () -> {};
    private int hedges;
    private boolean metCorruption;
    private ErrorCode failure = ErrorCode.CORRUPT;

    Gathering(long offset, int length) {
      this.offset = offset;
      this.length = length;
    }

    void begin() {
      unasked.addAll(sources);
      if (urgent.getAsBoolean()) {
        timer = context.scheduler().after(HEDGE_NANOS, () -> mailbox.execute(this::hedge));
      }
      advance();
    }

    /** If there are more slow sources than spare ones, this server's link is probably the limit. */
    private void hedge() {
      if (result.isDone() || awaited.size() > unasked.stream().filter(this::isNeeded).count()) {
        return;
      }
      awaited.forEach(sources::addLast);
      if (context.hedges.trySpend((long) length * awaited.size())) {
        hedges = awaited.size();
        advance();
      }
    }

    private void advance() {
      int missing = member.scheme().data() - inputs.size();
      for (Erasure.Source source : List.copyOf(unasked)) {
        if (missing > 0 && awaited.size() < missing + hedges && isNeeded(source)) {
          ask(source);
        }
      }
      if (missing == 0) {
        timer.cancel();
        byte[] output = context.compute(inputs, member.index(), length);
        result.complete(new Slice(ByteBuffer.wrap(output, 0, length), inputs));
      } else if (awaited.isEmpty()) {
        timer.cancel();
        fail();
      }
    }

    private boolean isNeeded(Erasure.Source source) {
      return !inputs.containsKey(source.index())
          && awaited.stream().noneMatch(other -> other.index() == source.index());
    }

    private void ask(Erasure.Source source) {
      unasked.remove(source);
      awaited.add(source);
      int stored = Math.clamp(source.seal().lengthBytes() - offset, 0, length);
      byte[] padded = context.takeArray();
      Arrays.fill(padded, stored, length, (byte) 0);
      ByteBuffer input = ByteBuffer.wrap(padded, 0, stored);
      var _ =
          context
              .members
              .read(source, offset, input, urgent.getAsBoolean())
              .whenComplete((_, thrown) ->
                  mailbox.execute(() ->
                      arrived(
                          source,
                          thrown == null && !input.hasRemaining() ? padded : null,
                          thrown)));
    }

    private void arrived(
        Erasure.Source source, byte @Nullable [] input, @Nullable Throwable thrown) {
      if (result.isDone()) {
        return;
      }
      awaited.remove(source);
      if (input != null) {
        inputs.put(source.index(), input);
        context.hedges.earn(length);
      } else {
        sources.addLast(source);
        metCorruption |= hasCode(thrown, ErrorCode.CORRUPT);
        failure = hasCode(thrown, ErrorCode.CORRUPT) ? failure : ErrorCode.UNREACHABLE;
      }
      advance();
    }

    private void fail() {
      // The members on servers that are down are not among the sources.
      long listed = sources.stream().map(Erasure.Source::index).distinct().count();
      long absent = member.scheme().width() - 1 - listed;
      result.completeExceptionally(
          new LeaseFsException(
              inputs.size() + absent < member.scheme().data() ? failure : ErrorCode.UNREACHABLE,
              "too few members of its "
                  + member.scheme()
                  + " stripe can be read at offset "
                  + offset,
              "see 'leasefs fsck'"));
    }
  }

  /** Whether a future has failed with this code. */
  public static boolean hasCode(@Nullable Throwable thrown, ErrorCode code) {
    return thrown != null
        && Causes.unwrap(thrown) instanceof LeaseFsException known
        && known.code() == code;
  }
}
