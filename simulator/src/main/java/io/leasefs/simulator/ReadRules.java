package io.leasefs.simulator;

import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The rules of protocol section 7, asked of each read of an open chunk as it is served: what it
 * shows, and who was asked for it since it arrived. A rule that is broken is mostly without
 * consequence for the one reader; so it is the rule that is looked at.
 *
 * <p>Reads of sealed chunks and those that may be stale are left out: their bytes are judged by who
 * reads them.
 */
final class ReadRules {
  /** Answers of which a read may yet be served by the oldest. */
  private static final int REMEMBERED = 32;

  /** The copy of a server that acts in a version. */
  private record Acting(ServerId server, ChunkHandle chunk, long version) {}

  private record Version(ChunkHandle chunk, long version) {}

  /** A read as it came to a chunkserver, and what had been acknowledged by then. */
  record Came(ServerId at, ReadRequest request, long nanos, Told must) {}

  /** How far a chunk reaches that somebody was told of, and the newest version that ordered it. */
  record Told(long length, long version) {
    private static final Told NOTHING = new Told(0, 0);

    private Told and(Told other) {
      return other.length <= length && other.version <= version
          ? this
          : new Told(Math.max(length, other.length), Math.max(version, other.version));
    }
  }

  /** Looks at a server itself: a task of its session may be stopped in the middle. */
  interface Holds {
    /** Whether it holds the lease of the version that was read, valid when the read came. */
    boolean since(ServerId primary, Came read);
  }

  /** What was acknowledged of a chunk. */
  private static final class Acknowledged {
    private Told all = Told.NOTHING;

    /** By copies that had not sealed: their version had a lease. */
    private Told byOpen = Told.NOTHING;

    /** By the version in which the copy that answered stood. */
    private final TreeMap<Long, Told> byVersion = new TreeMap<>();

    /** It was cut by a client: its length tells nothing. */
    private boolean cut;
  }

  /** Questions for what is committed, of one copy. */
  private static final class Asking {
    private final @Nullable ReplicaCore by;
    private long number;

    /** When that one was asked first. */
    private long since;

    /** The newest answers of a valid primary: the length, by when the question was asked first. */
    private final TreeMap<Long, Long> answered = new TreeMap<>();

    Asking(@Nullable ReplicaCore by, long number, long since) {
      this.by = by;
      this.number = number;
      this.since = since;
    }
  }

  private final EventLoop loop;
  private final boolean clocksInBound;
  private final Map<ChunkHandle, Acknowledged> acknowledged = new HashMap<>();
  private final Map<Acting, Asking> askings = new HashMap<>();

  /** When a member was last asked whether it has promised more. */
  private final Map<Acting, Long> promisesAsked = new HashMap<>();

  /** True time at which the newest renewal of a version's lease ends, however it ended. */
  private final Map<Version, Long> heldUntil = new HashMap<>();

  ReadRules(EventLoop loop, boolean clocksInBound) {
    this.loop = loop;
    this.clocksInBound = clocksInBound;
  }

  // ---- what happens ------------------------------------------------------------------------

  /** The primary of a version holds its lease until then, true time. */
  void held(ChunkHandle chunk, long version, long until) {
    heldUntil.merge(new Version(chunk, version), until, Math::max);
  }

  /** A client has cut the chunk, or is about to. */
  void cut(ChunkHandle chunk) {
    of(chunk).cut = true;
  }

  /**
   * An acknowledgement leaves a chunkserver.
   *
   * @param standsIn the version that its copy has started
   * @param sealed that copy is sealed
   * @param length the chunk reaches so far with it, at least
   * @param version the version that ordered it
   */
  void acknowledged(ChunkHandle chunk, long standsIn, boolean sealed, long length, long version) {
    Acknowledged of = of(chunk);
    Told told = new Told(length, version);
    of.all = of.all.and(told);
    if (!sealed) {
      of.byOpen = of.byOpen.and(told);
    }
    of.byVersion.merge(standsIn, told, Told::and);
  }

  private Acknowledged of(ChunkHandle chunk) {
    return acknowledged.computeIfAbsent(chunk, c -> new Acknowledged());
  }

  /** A copy sends something to a peer. */
  void sends(ServerId from, @Nullable ReplicaCore core, PeerMessage message) {
    if (message instanceof PeerMessage.CommittedQuery query) {
      Acting acting = new Acting(from, query.chunk(), query.version());
      Asking asking = askings.get(acting);
      if (asking == null || asking.by != core) {
        askings.put(acting, new Asking(core, query.queryNumber(), loop.now()));
      } else if (asking.number != query.queryNumber()) {
        asking.number = query.queryNumber();
        asking.since = loop.now();
      }
    }
  }

  /** A primary tells a secondary how far it may serve. */
  void answers(@Nullable ReplicaCore core, PeerMessage.CommittedAnswer answer) {
    // One that has been opened anew since it decided on the answer leads no more, and knows less.
    if (core != null
        && core.leads(Long.MIN_VALUE)
        && answer.serial() > core.report().committedSerial()) {
      loop.violated("I8", "a primary tells " + answer + " and has " + core.report());
    }
  }

  /** A peer's message arrives. */
  void arrives(ServerId at, PeerMessage message) {
    if (message instanceof PeerMessage.CommittedAnswer answer && answer.valid()) {
      Asking asking = askings.get(new Acting(at, answer.chunk(), answer.version()));
      if (asking != null && asking.number == answer.queryNumber()) {
        asking.answered.putIfAbsent(asking.since, answer.length());
        if (asking.answered.size() > REMEMBERED) {
          asking.answered.pollFirstEntry();
        }
      }
    } else if (message instanceof PeerMessage.PromiseQuery query) {
      promisesAsked.put(new Acting(at, query.chunk(), query.version()), loop.now());
    }
  }

  // ---- reads -------------------------------------------------------------------------------

  /** A read arrives. */
  Came arrives(ServerId at, ReadRequest request) {
    return new Came(at, request, loop.now(), must(request));
  }

  /**
   * What it has to show. After an early seal the old primary may show less until the gate opens
   * (section 4), but never to a strict read: what only later versions' sealed copies have told does
   * not count for the others.
   */
  private Told must(ReadRequest request) {
    Acknowledged of = acknowledged.get(request.chunk());
    if (of == null || request.mode() == ReadMode.STALE_OK || request.seal().isPresent()) {
      return Told.NOTHING;
    }
    if (request.mode() == ReadMode.STRICT) {
      return of.all;
    }
    return clocksInBound ? of.byOpen.and(upTo(of, request.version())) : Told.NOTHING;
  }

  private static Told upTo(Acknowledged of, long version) {
    return of.byVersion.headMap(version, true).values().stream().reduce(Told.NOTHING, Told::and);
  }

  /**
   * It has been served.
   *
   * @param chain the members of the version that was asked for, the primary first; null: not known
   * @param holds asked where no task that is over has told of the lease
   */
  void served(Came read, @Nullable List<Member> chain, ReadEnd end, Holds holds) {
    ReadRequest request = read.request();
    if (request.seal().isPresent() || request.mode() == ReadMode.STALE_OK) {
      return;
    }
    boolean strict = request.mode() == ReadMode.STRICT;
    // Who is told of a seal asks the master what became of the chunk: it may go on since (section
    // 7: a file's layout may be as of before).
    if (strict || !end.sealed()) {
      fresh(read, end);
    }
    if (chain == null) {
      return;
    }
    if (strict) {
      asksAll(read, chain);
    } else if (!end.sealed()) {
      asksThePrimary(read, chain, end, holds);
    }
  }

  private boolean isCut(ChunkHandle chunk) {
    Acknowledged of = acknowledged.get(chunk);
    return of != null && of.cut;
  }

  private void fresh(Came read, ReadEnd end) {
    Told must = read.must();
    if (end.version() < must.version()
        || (end.committedLength() < must.length() && !isCut(read.request().chunk()))) {
      loop.violated("I8", read + " has been shown " + end);
    }
  }

  /** Each member was asked whether it has promised more. */
  private void asksAll(Came read, List<Member> chain) {
    for (Member member : chain.subList(1, chain.size())) {
      ReadRequest request = read.request();
      Acting acting = new Acting(member.server(), request.chunk(), request.version());
      if (promisesAsked.getOrDefault(acting, Long.MIN_VALUE) < read.nanos()) {
        loop.violated(
            "I8", read + " is served, and since it came nobody has asked " + member.server());
      }
    }
  }

  /** Its lease was valid, and it was asked. */
  private void asksThePrimary(Came read, List<Member> chain, ReadEnd end, Holds holds) {
    ReadRequest request = read.request();
    Version version = new Version(request.chunk(), request.version());
    if (clocksInBound
        && heldUntil.getOrDefault(version, Long.MIN_VALUE) < read.nanos()
        && !holds.since(chain.getFirst().server(), read)) {
      loop.violated("I8", read + " is served, and the lease of its version was over when it came");
    }
    if (!chain.getFirst().server().equals(read.at())) {
      Asking asking = askings.get(new Acting(read.at(), request.chunk(), request.version()));
      Map.Entry<Long, Long> told =
          asking == null ? null : asking.answered.ceilingEntry(read.nanos());
      if (told == null) {
        loop.violated("I8", read + " is served by what was asked before it came");
      } else if (end.committedLength() < told.getValue() && !isCut(request.chunk())) {
        loop.violated("I8", read + " is told " + end + ", and its primary " + told.getValue());
      }
    }
  }
}
