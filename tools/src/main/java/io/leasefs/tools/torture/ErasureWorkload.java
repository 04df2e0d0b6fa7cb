package io.leasefs.tools.torture;

import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Changes files after they have been erasure coded, and has others converted back. Its policy
 * covers all workloads, so theirs are coded too.
 */
final class ErasureWorkload implements Workload {
  /** Leaves one of five servers free for drains and rebuilds. */
  private static final ErasureScheme SCHEME = new ErasureScheme(2, 2);

  static final ErasurePolicy POLICY = new ErasurePolicy(SCHEME, 2_000, 64 << 10);
  private static final int FILE_BYTES = 600 << 10;
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @Override
  public List<Step> steps() {
    return List.of(
        new Step(
            "overwrite-coded",
            directory -> directory.overwrite(codedFile(directory), FILE_BYTES / 8)),
        new Step("truncate-coded", directory -> directory.truncate(codedFile(directory))));
  }

  /** Changing the result leaves its stripe half deleted, so the other member is converted back. */
  private static String codedFile(CheckedDirectory directory) throws InterruptedException {
    List<String> names =
        Stream.generate(() -> directory.newFile(FILE_BYTES)).limit(2L * SCHEME.data()).toList();
    List<String> coded = new ArrayList<>();
    Waiting.require(
        LIMIT,
        () -> coded.addAll(names.stream().filter(name -> isCoded(directory, name)).toList()),
        "no file is erasure coded yet");
    directory.verify();
    return coded.getFirst();
  }

  private static boolean isCoded(CheckedDirectory directory, String name) {
    return directory.client().layout(directory.path(name)).chunks().stream()
        .anyMatch(chunk -> chunk.configuration().members().size() == 1);
  }
}
