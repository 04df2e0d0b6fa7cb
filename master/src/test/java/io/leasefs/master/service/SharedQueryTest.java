package io.leasefs.master.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SharedQueryTest {
  private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
  private long now = -5_000_000_000L;
  private int runs;

  private SharedQuery<Integer> queryOf(int servers) {
    return new SharedQuery<>(
        (delay, task) -> {
          timers.add(() -> {
            now += delay;
            task.run();
          });
          return () -> {};
        },
        () -> now,
        () -> CompletableFuture.completedFuture(new SharedQuery.Answer<>(++runs, servers)));
  }

  @Test
  void aSmallClusterAnswersEveryRequestAtOnce() {
    SharedQuery<Integer> query = queryOf(10);
    assertThat(query.current()).isCompletedWithValue(1);
    assertThat(query.current()).isCompletedWithValue(2);
    assertThat(query.recent()).isCompletedWithValue(3);
  }

  @Test
  void manyRequestsToALargeClusterShareOneLaterRun() {
    SharedQuery<Integer> query = queryOf(1_000);
    assertThat(query.current()).isCompletedWithValue(1);
    query.current().cancel(false);
    List<CompletableFuture<Integer>> replies = Stream.generate(query::current).limit(500).toList();
    assertThat(replies).noneMatch(CompletableFuture::isDone);

    timers.remove().run();

    assertThat(replies).allMatch(reply -> reply.getNow(0) == 2);
    assertThat(timers).isEmpty();
  }

  @Test
  void aRecentAnswerIsAtMostOnePauseOld() {
    SharedQuery<Integer> query = queryOf(1_000);
    assertThat(query.recent()).isCompletedWithValue(1);
    now += 249_000_000;
    assertThat(query.recent()).isCompletedWithValue(1);
    now += 1_000_000;
    assertThat(query.recent()).isCompletedWithValue(2);
  }
}
