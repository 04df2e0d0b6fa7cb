package io.leasefs.master.erasure;

import io.leasefs.common.api.Erasure;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.CopyPolicy;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.log.Operation.AddStripe;
import io.leasefs.master.placement.StripePlanner;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.replication.ReplicaHealth;
import io.leasefs.master.restore.Origins;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.content.ErasurePolicies;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.SlicedJob;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Brings chunks into line with the erasure coding policies. It scans them in slices, collects the
 * cold ones, and encodes those of similar lengths together. It pauses for repairs, and does nothing
 * in a cluster without policies and stripes. Control loop only.
 */
public final class StripeConverter {
  private static final int SLICE = 500;
  private static final long STEP_NANOS = 50_000_000;

  /** The pause after a pass, for each of its slices. */
  private static final long REST_NANOS = 3 * STEP_NANOS;

  /** How long the encoding of a batch may keep the existing stripes from being checked. */
  private static final long MAX_PAUSE_NANOS = 15_000_000_000L;

  private static final int MIN_BATCH = 4_096;

  /** A batch of cold chunks lasts for several rounds of encodings, as few run at its end. */
  private static final int BATCH_PER_ENCODING = 128;

  /** How many chunks are considered for one stripe, and how many stripes are tried in one step. */
  private static final int WINDOW = 32;

  /** How often a step tries to get past busy servers. Each attempt draws other ones for parity. */
  private static final int MAX_WAITS = 3;

  private static final ChunkHandle FIRST = new ChunkHandle(0);

  private record Cold(ErasureScheme scheme, long lengthBytes, ChunkHandle chunk) {}

  private final NavigableSet<Cold> collected =
      new TreeSet<>(
          Comparator.<Cold>comparingInt(cold -> cold.scheme().data())
              .thenComparingInt(cold -> cold.scheme().parity())
              .thenComparingLong(cold -> -cold.lengthBytes())
              .thenComparing(Cold::chunk));

  private final ControlSettings settings;
  private final Clock clock;
  private final StateReads metadata;
  private final SlicedJob steps;
  private final ReplicaMap replicas;
  private final ReplicaPlacer placer;
  private final ReplicaHealth health;
  private final BooleanSupplier mustWait;
  private final StripeEncoder encoder;
  private final StripeDissolver dissolver;
  private final RestoredChunks restored;

  private boolean encodesCollected;
  private ChunkHandle cursor = FIRST;
  private long slices;
  private long nextPassNanos = Long.MIN_VALUE;

  /** The position of {@link #checkStripes}, which continues from one slow batch to the next. */
  private ChunkHandle stripeCursor = FIRST;

  private long nextStripeCheckNanos;

  /** The replicated bytes under a policy, as found by the last whole pass and by the latest one. */
  private long waitingBytes;

  private long waitingInPass;

  public StripeConverter(
      TermContext context,
      Proposer log,
      RemovalGate gate,
      Outbox outbox,
      CopyPolicy copyPolicy,
      Origins origins,
      ReplicaPlacer placer,
      ReplicaHealth health,
      BooleanSupplier mustWait,
      RestoredChunks restored) {
    this.restored = restored;
    this.settings = context.settings();
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.steps = new SlicedJob(context.tasks(), this::step);
    this.replicas = context.replicas();
    this.placer = placer;
    this.health = health;
    this.mustWait = mustWait;
    encoder =
        new StripeEncoder(context, log, gate, outbox, copyPolicy, origins, placer, this::encoded);
    dissolver = new StripeDissolver(context, log, gate, placer, health);
  }

  public Erasure.Totals totals(long degradedStripes) {
    long waiting = isActive() ? Math.max(0, Math.max(waitingBytes, waitingInPass)) : 0;
    return metadata.read(
        view -> view.stripes().totals(degradedStripes, encoder.running(), waiting));
  }

  /** The stripes that had no room to convert back in the last pass. */
  public long withoutRoom() {
    return isActive() ? dissolver.withoutRoom() : 0;
  }

  private void encoded(long bytes) {
    waitingBytes -= bytes;
    waitingInPass -= bytes;
  }

  /** Called once a second. */
  public void tick() {
    if (isActive()) {
      steps.runAfter(STEP_NANOS);
    }
  }

  private boolean isActive() {
    return encoder.running() > 0 || metadata.read(view -> view.stripes().areUsed());
  }

  private void step(SlicedJob job) {
    if (isActive()) {
      job.continueAfter(STEP_NANOS);
    }
    encoder.advance();
    if (mustWait.getAsBoolean()) {
      return;
    }
    dissolver.advance();
    if (encodesCollected) {
      Slice slice = new Slice(clock, WINDOW);
      int waits = 0;
      while (waits < MAX_WAITS && encoder.hasRoom() && !collected.isEmpty() && slice.take()) {
        waits += encodeLongest() ? 0 : 1;
      }
      encodesCollected = !collected.isEmpty() || encoder.running() > 0;
      if (clock.nanos() >= nextStripeCheckNanos) {
        checkStripes();
      }
    } else if (clock.nanos() >= nextPassNanos) {
      scan();
    }
  }

  private int batchSize() {
    return Math.max(MIN_BATCH, BATCH_PER_ENCODING * encoder.maxRunning());
  }

  private void scan() {
    if (cursor.equals(FIRST)) {
      waitingInPass = 0;
      slices = 0;
    }
    List<ChunkEntry> page =
        dissolver.hasRoom() ? metadata.read(view -> view.chunksAfter(cursor, SLICE)) : List.of();
    Iterator<ChunkEntry> chunks = page.iterator();
    Slice slice = new Slice(clock, SLICE);
    while (chunks.hasNext() && dissolver.hasRoom() && slice.take()) {
      ChunkEntry chunk = chunks.next();
      cursor = chunk.handle();
      examine(chunk);
    }
    if (!dissolver.hasRoom()) {
      return;
    }
    slices++;
    boolean passEnded = page.size() < SLICE && !chunks.hasNext();
    encodesCollected = passEnded || collected.size() >= batchSize();
    nextStripeCheckNanos = clock.nanos() + MAX_PAUSE_NANOS;
    if (passEnded) {
      cursor = FIRST;
      waitingBytes = waitingInPass;
      dissolver.passEnded();
      nextPassNanos =
          clock.nanos() + Math.max(settings.terms().heartbeatNanos(), slices * REST_NANOS);
    }
  }

  /** Lets stripes be removed and dissolved while the scan waits for slow or failing encodings. */
  private void checkStripes() {
    List<ChunkEntry> page = metadata.read(view -> view.chunksAfter(stripeCursor, SLICE));
    Iterator<ChunkEntry> chunks = page.iterator();
    Slice slice = new Slice(clock, SLICE);
    while (chunks.hasNext() && dissolver.hasRoom() && slice.take()) {
      stripeCursor = chunks.next().handle();
      metadata
          .stripe(stripeCursor)
          .filter(found -> found.id().equals(stripeCursor))
          .ifPresent(dissolver::checkOutsidePass);
    }
    if (page.size() < SLICE && !chunks.hasNext()) {
      stripeCursor = FIRST;
    }
    nextStripeCheckNanos = clock.nanos() + STEP_NANOS + REST_NANOS;
  }

  private void examine(ChunkEntry chunk) {
    Optional<Stripe> stripe = metadata.stripe(chunk.handle());
    if (stripe.isPresent()) {
      stripe.filter(found -> found.id().equals(chunk.handle())).ifPresent(dissolver::check);
      return;
    }
    ErasurePolicy policy = policy(chunk.handle()).orElse(null);
    if (policy != null) {
      Cold cold = new Cold(policy.scheme(), chunk.loggedLength().orElse(0), chunk.handle());
      waitingInPass += cold.lengthBytes();
      if (collected.size() < batchSize() + SLICE && ready(cold).isPresent()) {
        collected.add(cold);
      }
    }
  }

  private Optional<ErasurePolicy> policy(ChunkHandle chunk) {
    return metadata.read(view -> view.chunk(chunk).flatMap(view.erasurePolicies()::of));
  }

  /** The chunk's entry, if it may be encoded now. */
  private Optional<ChunkEntry> ready(Cold cold) {
    long wallMillis = clock.wallMillis();
    return metadata
        .read(view ->
            view.chunk(cold.chunk())
                .filter(chunk -> isDue(view.erasurePolicies(), chunk, cold.scheme(), wallMillis)))
        .filter(chunk -> chunk.isShareable() && chunk.lease().isEmpty())
        .filter(chunk -> chunk.loggedLength().orElseThrow() == cold.lengthBytes())
        .filter(chunk -> health.isHealthy(chunk, replicas.of(cold.chunk())))
        .filter(restored::reconcile);
  }

  private static boolean isDue(
      ErasurePolicies policies, ChunkEntry chunk, ErasureScheme scheme, long wallMillis) {
    return policies
        .of(chunk)
        .filter(
            policy -> policy.scheme().equals(scheme) && policies.isCold(chunk, policy, wallMillis))
        .isPresent();
  }

  /**
   * A chunk for which no stripe is found stays replicated until a later pass. Returns false if its
   * stripe has to wait for a busy server.
   */
  private boolean encodeLongest() {
    ErasureScheme scheme = collected.first().scheme();
    Map<ChunkHandle, ChunkEntry> window = new LinkedHashMap<>();
    collected.stream()
        .limit(WINDOW)
        .filter(cold -> cold.scheme().equals(scheme))
        .flatMap(cold -> ready(cold).stream())
        .forEach(chunk -> window.put(chunk.handle(), chunk));
    List<AddStripe.Replica> data = new ArrayList<>();
    StripePlanner.plan(scheme, window.values().stream().map(this::describe).toList(), placer::rack)
        .forEach((server, chunk) -> {
          ChunkEntry entry = Objects.requireNonNull(window.get(chunk.handle()));
          data.add(
              new AddStripe.Replica(
                  chunk.handle(),
                  entry.seal().orElseThrow(),
                  entry.active().memberAt(server).orElseThrow()));
        });
    if (!data.isEmpty()) {
      // The encoders verify all of the parity by decoding the first chunk from it.
      data.sort(Comparator.comparingLong(replica -> -replica.seal().lengthBytes()));
      if (!encoder.start(scheme, data)) {
        return false;
      }
    }
    collected.removeFirst();
    data.forEach(one -> collected.remove(new Cold(scheme, one.seal().lengthBytes(), one.chunk())));
    return true;
  }

  private StripePlanner.Chunk describe(ChunkEntry chunk) {
    Map<ServerId, Double> loads = new TreeMap<>();
    chunk
        .active()
        .members()
        .forEach(member -> loads.put(member.server(), placer.load(member.server(), 0)));
    return new StripePlanner.Chunk(
        chunk.handle(),
        chunk.loggedLength().orElseThrow(),
        loads.entrySet().stream()
            .sorted(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .sorted(Comparator.comparing(encoder::isBusy))
            .toList());
  }
}
