package io.leasefs.cli.versions;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.ObjectVersions.Name;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.VersionId;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NameStackTest {
  @AutoClose private final NameStack stack = new NameStack();

  @ParameterizedTest
  @ValueSource(ints = {1, NameStack.BATCH, NameStack.BATCH + 1, 3 * NameStack.BATCH})
  void returnsEveryNameNewestFirstInBatches(int count) {
    List<Name> names = IntStream.range(0, count).mapToObj(NameStackTest::name).toList();
    names.forEach(stack::push);

    List<Name> popped = new ArrayList<>();
    while (stack.size() > 0) {
      List<Name> batch = stack.popBatch();
      assertThat(batch).hasSizeBetween(1, NameStack.BATCH);
      popped.addAll(batch);
    }
    assertThat(popped).isEqualTo(names.reversed());
  }

  @Test
  void keepsOnlyOneBatchInMemory() {
    List<WeakReference<Name>> pushed = new ArrayList<>();
    for (int i = 0; i < 3 * NameStack.BATCH; i++) {
      Name name = name(i);
      stack.push(name);
      pushed.add(new WeakReference<>(name));
    }
    System.gc();
    assertThat(pushed.stream().filter(name -> name.get() != null).count())
        .isEqualTo(NameStack.BATCH);
  }

  private static Name name(int number) {
    return new Name("/b/line\nbreak 😀 " + number, VersionId.of(new FileId(number + 1)));
  }
}
