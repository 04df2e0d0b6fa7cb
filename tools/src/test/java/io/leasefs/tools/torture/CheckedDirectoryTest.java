package io.leasefs.tools.torture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.torture.Operation.IfExists;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks what other interfaces show. Every test starts with the file a = "abcd". */
class CheckedDirectoryTest {
  private final CheckedDirectory directory =
      new CheckedDirectory(null, List.of(), "/d", ChunkSizes.SMALL, new SplittableRandom(1));

  @BeforeEach
  void createFile() {
    directory.change(new Operation.Put("a", content("abcd"), IfExists.FAIL), () -> {});
  }

  @Test
  void shortOrOldFileFails() throws InterruptedException {
    directory.verifyThrough(view(Map.of("a", "abcd")));
    cannotSee(view(Map.of("a", "")), "through mount1, a has 0 bytes, expected 4");
    directory.change(new Operation.Write("a", 1, content("X")), () -> {});
    cannotSee(view(Map.of("a", "abcd")), "differs from byte 1");
    assertThatThrownBy(() -> directory.checkRead("a", content("aXc")))
        .hasMessageContaining("a has 3 bytes, expected 4");
  }

  @Test
  void listingMustAgreeWithReads() {
    cannotSee(new FakeView(Map.of("a", "abcd"), Map.of()), "lengths disagree");
    cannotSee(new FakeView(Map.of("a", "abcd"), Map.of("a", 3L)), "lengths disagree");
    cannotSee(new FakeView(Map.of(), Map.of("a", 4L)), "a is missing");
  }

  @Test
  void deletedFileMustNotOpenEvenIfItIsNotListed() throws InterruptedException {
    directory.verifyThrough(view(Map.of("a", "abcd")));
    directory.change(new Operation.Delete("a", true), () -> {});
    cannotSee(new FakeView(Map.of("a", "abcd"), Map.of()), "a exists but should not");
  }

  @Test
  void concurrentAppendsAreWholeAndInEitherOrder() throws InterruptedException {
    directory.record(List.of(appended("12"), appended("xy")));
    directory.verifyThrough(view(Map.of("a", "abcd12xy")));
    directory.verifyThrough(view(Map.of("a", "abcdxy12")));
    cannotSee(view(Map.of("a", "abcd1xy2")), "differs from byte 5");
    cannotSee(view(Map.of("a", "abcdxy")), "a has 6 bytes, expected 8");
  }

  @Test
  void eachCallMayFailForAWhileButNotForGood() throws InterruptedException {
    directory.change(new Operation.Put("b", content("ef"), IfExists.FAIL), () -> {});
    FileView files = view(Map.of("a", "abcd", "b", "ef"));

    directory.verifyThrough(new FaultyView(files, 2));
    cannotSee(new FaultyView(files, Integer.MAX_VALUE), "through mount1, still TIMED_OUT");
  }

  private void cannotSee(FileView view, String why) {
    assertThatThrownBy(() -> directory.verifyThrough(view))
        .isInstanceOf(Violation.class)
        .hasMessageContaining(why);
  }

  private static Reply appended(String text) {
    return new Reply(new Operation.Append("a", content(text)), Optional.empty());
  }

  private static Content content(String text) {
    return new Content(text.getBytes(UTF_8));
  }

  private static FileView view(Map<String, String> files) {
    return new FakeView(files, Maps.transformValues(files, text -> (long) text.length()));
  }

  /** Only every nth call succeeds, and each of the others takes 30 s. */
  private static final class FaultyView implements FileView {
    private final FileView files;
    private final int period;
    private int calls;
    private long nanos;

    FaultyView(FileView files, int period) {
      this.files = files;
      this.period = period;
    }

    private FileView call() {
      if (++calls % period != 0) {
        nanos += TimeUnit.SECONDS.toNanos(30);
        throw new LeaseFsException(ErrorCode.TIMED_OUT, "no leader");
      }
      return files;
    }

    @Override
    public String name() {
      return files.name();
    }

    @Override
    public boolean isServing() {
      return true;
    }

    @Override
    public long servingNanos() {
      return nanos;
    }

    @Override
    public Map<String, Long> list(String directory) {
      return call().list(directory);
    }

    @Override
    public long length(String path) {
      return call().length(path);
    }

    @Override
    public Content read(String path) {
      return call().read(path);
    }
  }

  private record FakeView(Map<String, String> files, Map<String, Long> listed) implements FileView {
    @Override
    public String name() {
      return "mount1";
    }

    @Override
    public boolean isServing() {
      return true;
    }

    @Override
    public long servingNanos() {
      return 0;
    }

    @Override
    public Map<String, Long> list(String directory) {
      return listed;
    }

    @Override
    public long length(String path) {
      return read(path).length();
    }

    @Override
    public Content read(String path) {
      String text = files.get(path.substring("/d/".length()));
      if (text == null) {
        throw new LeaseFsException(ErrorCode.NOT_FOUND, path);
      }
      return content(text);
    }
  }
}
