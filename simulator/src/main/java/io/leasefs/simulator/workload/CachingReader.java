package io.leasefs.simulator.workload;

import io.leasefs.common.api.Caching;
import io.leasefs.common.model.FilePath;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Asks again and again for a shared lease on a path that nobody changes. {@link DelegationRules}
 * checks that no delegation of that path outlasts it.
 */
final class CachingReader {
  /** The lookups come in groups, so that the holder's changes fall between them. */
  private static final int GROUPS = 5;

  /** The last group follows the 32 lookups that cause a recall, so it waits for the return. */
  private static final int LOOKUPS_PER_GROUP = 8;

  private static final FilePath NEVER_DELEGATED = new FilePath("/never-delegated");

  private final DelegatingClient client;
  private final DelegationRules rules;
  private final FilePath path;

  CachingReader(DelegatingClient client, DelegationRules rules, FilePath directory) {
    this.client = client;
    this.rules = rules;
    this.path = directory.child("unchanged").child("file");
  }

  CompletableFuture<?> run() {
    var router = client.stack.router;
    return router
        .ask("cache session", master -> master.openCacheSession(router.client(), "reader", 2))
        .thenCompose(session ->
            ClientStack.andFinally(
                readIn(session),
                _ -> router.ask("release", master -> master.closeCacheSession(session))));
  }

  /** The lookups count only in a live session. A lease that it obtains afterwards proves that. */
  private CompletableFuture<?> readIn(Caching.Session session) {
    Runnable check = rules.expectRecall(client, path);
    CompletableFuture<?> read = CompletableFuture.completedFuture(true);
    for (int group = 0; group < GROUPS; group++) {
      read = read.thenCompose(_ -> lookUpTogether(session));
    }
    return read.thenCompose(_ -> lookUp(session, NEVER_DELEGATED))
        .thenAccept(proof -> {
          if (proof.leased()) {
            check.run();
          }
        });
  }

  private CompletableFuture<?> lookUpTogether(Caching.Session session) {
    return CompletableFuture.allOf(
        Stream.generate(() -> lookUp(session, path))
            .limit(LOOKUPS_PER_GROUP)
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Caching.Lookup> lookUp(Caching.Session session, FilePath wanted) {
    return client.stack.router.ask("stat", master -> master.cacheLookup(session, wanted, 0));
  }
}
