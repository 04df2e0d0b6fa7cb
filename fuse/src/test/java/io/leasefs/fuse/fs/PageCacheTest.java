package io.leasefs.fuse.fs;

import static io.leasefs.fuse.kernel.KernelCache.END;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ForwardingExecutorService;
import com.google.common.util.concurrent.MoreExecutors;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.ErrnoException;
import io.leasefs.fuse.kernel.KernelCache;
import io.leasefs.fuse.kernel.Operations.OpenFlags;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Invalidations reach the kernel only when a test calls {@link #invalidated}. */
class PageCacheTest {
  private static final OpenFlags READ = new OpenFlags(true, false, false, false, false);
  private static final OpenFlags READ_WRITE = new OpenFlags(true, true, false, false, false);
  private static final OpenFlags APPEND = new OpenFlags(true, true, true, false, false);

  private record Range(long from, long end) {}

  private record Raised(long length) {}

  private static final Range ALL = new Range(0, END);

  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<Record> sent = new ArrayList<>();
  private final Semaphore permits = new Semaphore(1);
  private ContentStamp stamp = new ContentStamp(1, 1);
  private long tenure;
  private long length;
  private boolean mapsDirectOpenings;
  private final PageCache pages =
      new PageCache(
          7,
          () -> tenure,
          () -> new PageCache.Content(stamp, length),
          _ -> {},
          new PageInvalidator(new Kernel(), new Steps()),
          permits);

  @Nested
  class ChangesOfOtherClients {
    @Test
    void unchangedFileKeepsItsPagesAtAnOpeningAndALock() {
      open(READ);
      assertThat(pages.open(READ, stamp).keepsPages).isTrue();
      lock();
      assertThat(invalidated()).isEmpty();
    }

    @Test
    void openingKeepsNothingUntilTheKernelHasDroppedTheOldPages() {
      var _ = pages.open(READ, stamp);
      assertThat(pages.open(READ, stamp).keepsPages).isFalse();
    }

    @Test
    void changedFileLosesThemAtTheFirstLockOnly() {
      open(READ);
      stamp = new ContentStamp(2, 2);
      lock();
      assertThat(invalidated()).containsExactly(ALL);
      lock();
      assertThat(invalidated()).isEmpty();
    }

    @Test
    void lockAndOpeningDoNotRelyOnAnInvalidationThatHasNotEnded() {
      lock();
      lock();
      assertThat(pages.invalidations()).isNotDone();
      assertThat(pages.open(READ, stamp).keepsPages).isFalse();
      assertThat(invalidated()).containsExactly(ALL);
      assertThat(pages.invalidations()).isDone();
    }

    @Test
    void fileThatIsBeingWrittenLosesThemAtEachLock() {
      stamp = null;
      open(READ);
      for (int i = 0; i < 2; i++) {
        lock();
        assertThat(invalidated()).containsExactly(ALL);
      }
    }

    @Test
    void greaterLengthIsSetOnlyAfterThePagesAreDropped() {
      pages.grownTo(3);
      length = 5;
      open(READ);
      assertThat(pages.beforeShowing(3)).isDone();
      CompletableFuture<Void> longer = pages.beforeShowing(5);
      assertThat(longer).isNotDone();
      assertThat(pages.beforeShowing(5)).isNotDone();
      assertThat(invalidated()).containsExactly(ALL, new Raised(5), new Range(4, END));
      assertThat(longer).isDone();
      assertThat(pages.beforeShowing(5)).isDone();
    }

    @Test
    void lengthIsLeftToTheReplyIfTheFileHasShrunkAgain() {
      open(READ);
      length = 4;
      CompletableFuture<Void> longer = pages.beforeShowing(5);
      assertThat(invalidated()).containsExactly(ALL);
      assertThat(longer).isDone();
    }

    @Test
    void pagesStayForTheLengthOfAnOwnWriteButNotForAGreaterOne() {
      open(READ_WRITE);
      pages.overwriteThroughPages(
          0, UTF_8.encode("own"), () -> assertThat(pages.beforeShowing(3)).isDone());
      assertThat(invalidated()).isEmpty();

      length = 5;
      assertThat(pages.beforeShowing(5)).isNotDone();
      assertThat(invalidated()).containsExactly(ALL, new Raised(5), new Range(4, END));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void ownWriteThatWasTruncatedAwayExplainsNoGrowth(boolean truncatedHere) {
      open(READ_WRITE);
      write(0, "a long line");
      if (truncatedHere) {
        pages.truncatedTo(1);
      } else {
        read(0, "a");
      }

      length = 5;
      assertThat(pages.beforeShowing(5)).isNotDone();
    }

    @Test
    void lockRaisesTheLengthOnceAlsoForAWriter() {
      open(READ_WRITE);
      length = 5;
      lock();
      assertThat(invalidated()).containsExactly(ALL, new Raised(5), new Range(4, END));
      lock();
      assertThat(invalidated()).isEmpty();
    }

    @Test
    void truncationOutdatesOnlyTheLengthsThatWereReadBeforeIt() {
      length = 9;
      lock();
      pages.truncatedTo(0);
      length = 5;
      lock();
      assertThat(invalidated()).containsExactly(ALL, new Raised(5), new Range(4, END));
    }

    @Test
    void openingWithoutALookupWaitsForTheLength() {
      open(READ);
      stamp = null;
      length = 5;
      PageCache.Opening second = open(READ);
      pages.checkLength(second, 0, true, () -> {});
      assertThat(pages.beforeOpened(second)).isNotDone();
      assertThat(invalidated()).contains(new Raised(5));
      assertThat(pages.beforeOpened(second)).isDone();
    }

    @Test
    void ownWritesKeepThemOnlyUnderTheSameDelegation() {
      tenure = 1;
      open(READ_WRITE);
      write(0, "new");
      lock();
      assertThat(invalidated()).isEmpty();

      tenure = 2;
      lock();
      assertThat(invalidated()).containsExactly(ALL);
    }
  }

  @Nested
  class ChangesOfThisMount {
    @Test
    void appendDropsTheLastPageBeforeItIsAnswered() {
      read(4096, "end");
      pages.appendPastPages(4099, () -> {});
      assertThat(pages.invalidations()).isNotDone();
      assertThat(invalidated()).containsExactly(new Range(4099, END));
    }

    @Test
    void appendsThatNobodyFollowsNeedNoInvalidation() {
      pages.appendPastPages(0, () -> {});
      assertThat(invalidated()).isEmpty();
    }

    @Test
    void appendDropsZerosThatTheKernelKeptAfterATruncationElsewhere() {
      read(0, "short");
      pages.appendPastPages(9000, () -> {});
      assertThat(invalidated()).containsExactly(new Range(5, END));
    }

    @Test
    void appendDropsTheLastPageThatARunningReadIsFilling() {
      pages.readIntoPages(0, ByteBuffer.allocate(4096), () -> pages.appendPastPages(3, () -> {}));
      assertThat(invalidated()).containsExactly(new Range(3, END));
    }

    @Test
    void lengthOfARunningAppendIsShownOnlyAfterTheLastPageIsDropped() {
      read(0, "end");
      pages.appendPastPages(
          3,
          () -> {
            assertThat(pages.beforeShowing(3)).isDone();
            CompletableFuture<Void> longer = pages.beforeShowing(4);
            assertThat(longer).isNotDone();
            assertThat(invalidated()).containsExactly(new Range(3, END));
            assertThat(longer).isDone();
          });
    }

    @Test
    void overwriteThroughAnAppendingOpeningDropsItsRange() {
      pages.overwritePastPages(open(APPEND), 10, 5, false, () -> {});
      assertThat(invalidated()).containsExactly(new Range(10, 15));
    }

    @Test
    void appendThatTheKernelHasCachedAtTheWrongOffsetDropsAllPages() {
      pages.appendThroughPages(0, 3, () -> true);
      assertThat(invalidated()).isEmpty();
      pages.appendThroughPages(3, 3, () -> false);
      assertThat(invalidated()).containsExactly(ALL);
    }

    @Test
    void readThatAWriteHasOvertakenIsRepeated() {
      ByteBuffer target = ByteBuffer.allocate(16);
      Queue<String> inCluster = new ArrayDeque<>(List.of("old", "new"));
      pages.readIntoPages(
          0,
          target,
          () -> {
            target.put(UTF_8.encode(inCluster.remove()));
            if (!inCluster.isEmpty()) {
              write(0, "new");
            }
          });
      assertThat(UTF_8.decode(target.flip()).toString()).isEqualTo("new");
    }

    @Test
    void failedChangeDropsAllPagesEvenUnderADelegation() {
      tenure = 1;
      open(READ_WRITE);
      assertThatThrownBy(() ->
              pages.change(() -> {
                throw Errno.EIO.exception();
              }))
          .isInstanceOf(ErrnoException.class);
      assertThat(invalidated()).containsExactly(ALL);
    }
  }

  @Nested
  class Mappings {
    @Test
    void pagesAreWrittenBackOnlyWhileAnOpeningAllowsAWritableMapping() {
      open(READ);
      open(APPEND);
      PageCache.Opening mappable = open(READ_WRITE);
      assertThat(pages.writeBack(0, END)).isNotDone();
      assertThat(invalidated()).containsExactly(ALL);

      pages.released(mappable);
      assertThat(pages.writeBack(0, END)).isDone();
    }

    @Test
    void appendingOpeningCountsAsAMappingOnlyIfTheKernelCanMapIt() {
      assertThat(open(APPEND).refusesMapping).isTrue();
      assertThat(pages.writeBack(0, END)).isDone();

      mapsDirectOpenings = true;
      PageCache.Opening appending = open(APPEND);
      assertThat(appending.refusesMapping).isFalse();
      assertThat(pages.beforeBypassing(appending, 10, 5)).isDone();
      assertThat(pages.writeBack(0, END)).isNotDone();
    }

    @Test
    void mappingOfAnAppendingOpeningLosesItsLastPageBeforeTheLengthGrows() {
      open(APPEND);
      length = 5;
      assertThat(pages.beforeShowing(5)).isNotDone();
      assertThat(invalidated()).containsExactly(ALL, new Raised(5), new Range(4, END));
    }

    @Test
    void waitingInvalidationsAreMerged() {
      PageCache.Opening appending = open(APPEND);
      open(READ_WRITE);
      var _ = pages.beforeBypassing(appending, 10, 5);
      var _ = pages.beforeBypassing(appending, 30, 5);
      assertThat(invalidated()).containsExactly(new Range(10, 35));
    }
  }

  @Nested
  class StartOfALockedFile {
    StartOfALockedFile() {
      tenure = 1;
      stamp = null;
      lock();
      assertThat(read(0, "first")).isEqualTo("first");
    }

    @Test
    void nextTransactionReadsItsOwnWritesWithoutARequest() {
      write(1, "eas");
      lock();
      assertThat(read(0, "fetched")).isEqualTo("feast");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 2})
    void nothingOutlastsTheDelegation(long next) {
      tenure = next;
      assertThat(read(0, "second")).isEqualTo("second");
      lock();
      assertThat(read(0, "third")).isEqualTo("third");
    }

    @Test
    void fileThatHasGrownIsReadAgain() {
      write(4, "tly");
      assertThat(read(0, "firstly")).isEqualTo("firstly");
    }

    @Test
    void readThatAnotherChangeHasOvertakenIsNotKept() {
      pages.change(() -> {});
      pages.readIntoPages(0, ByteBuffer.allocate(16), () -> pages.change(() -> {}));
      assertThat(read(0, "new")).isEqualTo("new");
    }

    @Test
    void nothingIsKeptWithoutAPermit() {
      pages.dropStart();
      assertThat(permits.drainPermits()).isEqualTo(1);
      lock();
      assertThat(read(0, "second")).isEqualTo("second");
      assertThat(read(0, "third")).isEqualTo("third");
    }
  }

  private PageCache.Opening open(OpenFlags flags) {
    PageCache.Opening opening = pages.open(flags, stamp);
    pages.used(opening);
    return opening;
  }

  private void lock() {
    pages.lockGranted(() -> {});
  }

  private void write(long offset, String text) {
    pages.overwriteThroughPages(offset, UTF_8.encode(text), () -> {});
  }

  private String read(long offset, String inCluster) {
    ByteBuffer target = ByteBuffer.allocate(4096);
    pages.readIntoPages(offset, target, () -> target.put(UTF_8.encode(inCluster)));
    return UTF_8.decode(target.flip()).toString();
  }

  /** Sends the waiting invalidations, and returns them. */
  private List<Record> invalidated() {
    sent.clear();
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
    return sent;
  }

  private final class Steps extends ForwardingExecutorService {
    private final ExecutorService unused = MoreExecutors.newDirectExecutorService();

    @Override
    protected ExecutorService delegate() {
      return unused;
    }

    @Override
    public void execute(Runnable task) {
      tasks.add(task);
    }
  }

  private final class Kernel implements KernelCache {
    @Override
    public void invalidateContent(long inode, long from, long end) {
      sent.add(new Range(from, end));
    }

    @Override
    public void raiseLength(long inode, long length) {
      sent.add(new Raised(length));
    }

    @Override
    public boolean mapsDirectOpenings() {
      return mapsDirectOpenings;
    }

    @Override
    public void invalidateAttributes(long inode) {}

    @Override
    public boolean prune(List<Long> inodes) {
      return false;
    }

    @Override
    public void invalidateEntry(long directory, String name) {}
  }
}
