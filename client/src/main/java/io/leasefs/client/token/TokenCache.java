package io.leasefs.client.token;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.MemoryShare;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ChunkTokens.Token;
import io.leasefs.common.error.ErrorCode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's access tokens. One that is used in the second half of its life is renewed in the
 * background, so a running transfer does not wait for the master. Thread-safe; never blocks.
 */
final class TokenCache {
  /** As many as a gateway caches files. */
  static final int MAX_ENTRIES = 32_768;

  /** The limit for a client with little memory. */
  private static final int MIN_ENTRIES = 4096;

  private static final class Entry {
    @Nullable Token token;
    long requestedAt;
    @Nullable CompletableFuture<Token> fetch;
  }

  private final Function<Request, CompletableFuture<Token>> master;
  private final LongSupplier nanos;
  private final MemoryShare memory;

  // These and all entries are guarded by this.
  private final Map<Request, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

  /** Its token covers a whole reservation, and so usually the next batch too. */
  private Entry lastStore = new Entry();

  TokenCache(
      Function<Request, CompletableFuture<Token>> master, LongSupplier nanos, MemoryShare memory) {
    this.memory = memory;
    this.master = master;
    this.nanos = nanos;
  }

  /** The future is already complete if a valid token is cached. */
  CompletableFuture<Token> get(Request request) {
    long now = nanos.getAsLong();
    Entry entry;
    CompletableFuture<Token> result;
    CompletableFuture<Token> started = null;
    synchronized (this) {
      entry = entry(request);
      Token token = entry.token;
      long age = now - entry.requestedAt;
      if (token != null && age < token.ttlNanos() / 2) {
        return CompletableFuture.completedFuture(token);
      }
      if (entry.fetch == null) {
        started = new CompletableFuture<>();
        entry.fetch = started;
      }
      result =
          token != null && age < token.ttlNanos()
              ? CompletableFuture.completedFuture(token)
              : entry.fetch;
    }
    if (started != null) {
      fetch(request, entry, now, started);
    }
    return result;
  }

  synchronized void put(Request request, Token token, long requestedAt) {
    Entry entry = entry(request);
    entry.token = token;
    entry.requestedAt = requestedAt;
  }

  /** Drops the token, because a chunkserver has refused it. */
  synchronized void invalidate(Request request) {
    entry(request).token = null;
  }

  private Entry entry(Request request) {
    boolean store = request.access() == Access.STORE;
    if (store && lastStore.token != null && lastStore.token.chunks().contains(request.chunk())) {
      return lastStore;
    }
    Entry entry = entries.computeIfAbsent(request, absent -> new Entry());
    while (entries.size() > Math.max(MIN_ENTRIES, memory.of(MAX_ENTRIES))) {
      entries.remove(entries.keySet().iterator().next());
    }
    if (store) {
      lastStore = entry;
    }
    return entry;
  }

  private void fetch(Request request, Entry entry, long now, CompletableFuture<Token> result) {
    Futures.onDone(
        master.apply(request),
        token -> {
          synchronized (this) {
            entry.fetch = null;
            entry.token = token;
            entry.requestedAt = now;
          }
          result.complete(token);
        },
        failure -> {
          synchronized (this) {
            entry.fetch = null;
            if (failure.code().reaction() == ErrorCode.Reaction.TELL) {
              entry.token = null;
            }
          }
          result.completeExceptionally(failure);
        });
  }
}
