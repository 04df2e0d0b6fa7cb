package io.leasefs.chunkserver.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.replica.QueryBatch.WaitingRead;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueryBatchTest {
  private final List<Long> queries = new ArrayList<>();
  private final QueryBatch batch = new QueryBatch(queries::add);

  @Test
  void repeatedAnswerDoesNotServeAReadThatArrivedAfterItsQuery() {
    batch.add(10, 0);
    batch.add(20, 0);
    assertThat(batch.answered(1, 0)).extracting(WaitingRead::ticket).containsExactly(10L);
    assertThat(queries).containsExactly(1L, 2L);

    assertThat(batch.answered(1, 0)).isEmpty();
    assertThat(batch.answered(2, 0)).extracting(WaitingRead::ticket).containsExactly(20L);
  }
}
