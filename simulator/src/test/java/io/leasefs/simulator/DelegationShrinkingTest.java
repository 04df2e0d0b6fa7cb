package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.workload.ScriptedMount;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Readers keep an unchanged data set cached while a mount writes a file twice a second. */
@Tag("slow")
class DelegationShrinkingTest {
  private static final FilePath TOP = new FilePath("/top");
  private static final FilePath SET = new FilePath("/top/data/set");
  private static final int SAMPLES = 20;

  private final Script script = Script.withThreeMasters(1, 3);
  private final ScriptedMount writer = mount(1);
  private final ScriptedMount other = mount(2);
  private final List<MetadataCache> readers = new ArrayList<>(List.of(other.newCache()));
  private List<FileStatus> written = List.of();
  private int files;

  @BeforeEach
  void createDataSet() {
    for (int sample = 0; sample < SAMPLES; sample++) {
      await(other.mkdir(SET.child("sample" + sample)));
    }
  }

  @AfterEach
  void stop() {
    script.close();
    assertThat(writer.losses).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"/top", "/top/data", "/top/out", "/top/data/set/a/b", "/top /top/data /top/out"})
  void readerThatStartsAfterTheWriter(String directories) {
    startWriting(directories);

    assertCachedFromTheSecondPass();
  }

  @Test
  void readerThatStartsBeforeTheWriter() {
    readAll();
    startWriting("/top");

    assertCachedFromTheSecondPass();
  }

  @Test
  void slowReader() {
    startWriting("/top");
    for (int sample = 0; sample < SAMPLES; sample++) {
      read(sample);
      write(4);
    }

    assertCachedFromTheSecondPass();
  }

  /** The readers never look the root up, so the master cannot see that they go on reading. */
  @Test
  void readerThatNeedsNoLookupsLosesItsCacheRarely() {
    startWriting("/");
    readAll();
    readAll();

    long lookups = 0;
    for (int pass = 0; pass < 20; pass++) {
      write(3);
      lookups += readAll();
    }

    assertThat(lookups).as("of 1,600 lookups in 40 seconds").isLessThan(50);
  }

  @Test
  void severalReaders() {
    readers.addAll(List.of(mount(3).newCache(), mount(4).newCache()));
    startWriting("/top");

    assertCachedFromTheSecondPass();
  }

  @Test
  void readerAfterAFailover() {
    startWriting("/top");
    readAll();
    script.world.kill(script.world.masters().leader());
    for (int i = 0; i < 120 && writer.delegated().isEmpty(); i++) {
      write(1);
    }
    assertThat(writer.delegated()).containsExactly(TOP);

    assertCachedFromTheSecondPass();
  }

  @Test
  void writerKeepsTheDirectoryThatOnlyItUses() {
    FileStatus out = await(other.mkdir(TOP.child("out")));
    startWriting("/top");
    written = List.of(out);
    write(2);
    assertThat(writer.delegated()).containsExactly(TOP);

    assertCachedFromTheSecondPass();

    assertThat(writer.delegated()).containsExactly(TOP.child("out"));
  }

  @Test
  void writerRegainsItsDirectorySoonAfterOnePass() {
    startWriting("/top");
    readAll();
    assertThat(writer.delegated()).isEmpty();

    write(14);

    assertThat(writer.delegated()).containsExactly(TOP);
  }

  /** The passes cover several of the writer's attempts to obtain its delegation again. */
  private void assertCachedFromTheSecondPass() {
    readAll();
    readAll();
    for (int pass = 0; pass < 8; pass++) {
      write(3);
      // The writer's changes revoke the leases on the directories above the data set.
      assertThat(readAll()).as("lookups in pass %d", pass).isLessThan(10L * readers.size());
    }
  }

  private void startWriting(String directories) {
    written =
        Stream.of(directories.split(" ", -1))
            .map(path -> await(other.mkdir(new FilePath(path))))
            .toList();
    write(3 * written.size());
    assertThat(writer.delegated()).isNotEmpty();
  }

  private void write(int count) {
    for (int i = 0; i < count && !written.isEmpty(); i++) {
      FileStatus directory = written.get(++files % written.size());
      await(writer.create(directory, "progress" + files, 1).thenCompose(Descriptor::release));
      script.pass(500 * MILLI);
    }
  }

  /** Returns the number of lookups at the master. */
  private long readAll() {
    long before = misses();
    for (int sample = 0; sample < SAMPLES; sample++) {
      read(sample);
      if (sample == SAMPLES / 2) {
        write(1);
      }
    }
    return misses() - before;
  }

  /** Looks up each component of the path, as a kernel does. */
  private void read(int sample) {
    for (MetadataCache reader : readers) {
      FilePath path = FilePath.ROOT;
      for (String name : SET.child("sample" + sample).names()) {
        path = path.child(name);
        await(reader.stat(path));
      }
    }
  }

  private long misses() {
    return readers.stream().mapToLong(MetadataCache::misses).sum();
  }

  private ScriptedMount mount(int host) {
    return new ScriptedMount(script.world, script.clientHost(host).begin());
  }

  private <T> T await(CompletableFuture<T> future) {
    script.until(40 * SECOND, "an answer", future::isDone);
    return future.join();
  }
}
