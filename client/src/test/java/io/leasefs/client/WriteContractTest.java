package io.leasefs.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.blocking.ThreadScheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileStatus;
import java.io.DataOutputStream;
import java.io.FileNotFoundException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteContractTest extends ClientFixture {

  @Test
  void commitPublishesAfterAWrapperClosedTheWriter() throws Exception {
    write("/p", new byte[9]);
    try (AtomicPut put = fs.put("/p", CreateOptions.DEFAULT, true)) {
      try (Writer out = new OutputStreamWriter(put.writer(), StandardCharsets.UTF_8)) {
        out.write("abc");
      }
      assertThat(read("/p")).hasSize(9);
      FileStatus status = put.commit();
      assertThat(status.path().text()).isEqualTo("/p");
      assertThat(put.commit()).isEqualTo(status);
    }
    assertThat(read("/p")).containsExactly('a', 'b', 'c');
  }

  @Test
  void commitNeverSucceedsWithoutPublishing() throws Exception {
    AtomicPut closed = fs.put("/p", CreateOptions.DEFAULT, false);
    closed.close();
    assertFails(ErrorCode.INVALID_ARGUMENT, closed::commit);
    try (AtomicPut put = fs.put("/p", CreateOptions.DEFAULT, false)) {
      write("/p", new byte[1]);
      assertFails(ErrorCode.ALREADY_EXISTS, put::commit);
      assertFails(ErrorCode.ALREADY_EXISTS, put::commit);
    }
    assertThat(fs.entries("/")).hasSize(1);
    assertThatThrownBy(() -> fs.put("/p", CreateOptions.DEFAULT, false))
        .hasFieldOrPropertyWithValue("hint", null);
  }

  @Test
  void wrapperCanBeClosedAfterItsStream() throws Exception {
    OutputStream out = fs.newOutputStream("/f");
    try (OutputStream wrapper = new DataOutputStream(out)) {
      wrapper.write(7);
      out.close();
    }
    assertThat(read("/f")).containsExactly(7);
  }

  @Test
  void closingTheClientFlushesWritersAndDiscardsPuts() throws Exception {
    fs.create("/f").write(7);
    fs.put("/p", CreateOptions.DEFAULT, false).writer().write(8);
    fs.close();
    assertThat(read("/f")).containsExactly(7);
    assertThatThrownBy(() -> read("/p")).isInstanceOf(FileNotFoundException.class);
  }

  @Test
  void closingTheClientReportsEveryWriterItCouldNotFlush() throws Exception {
    for (String path : List.of("/a", "/b")) {
      fs.create(path).write(new byte[MIB + 1]);
    }
    refuse("addChunk", ErrorCode.PERMISSION);
    assertThatThrownBy(fs::close)
        .hasMessageContaining("/a")
        .satisfies(failure -> assertThat(failure.getSuppressed()).hasSize(1));
  }

  @Test
  void closingRunsPendingTimersSoThatRetriesDoNotHang() throws Exception {
    List<String> ran = new ArrayList<>();
    try (ThreadScheduler scheduler = new ThreadScheduler()) {
      long hour = Duration.ofHours(1).toNanos();
      scheduler.after(hour, () -> ran.add("retry"));
      scheduler.after(hour, () -> ran.add("cancelled")).cancel();
    }
    assertThat(ran).containsExactly("retry");
  }

  @Test
  void abortCountsUnansweredBytesAsInDoubt() throws Exception {
    cluster.unanswered = frame -> true;
    FileWriter out = fs.create("/f");
    out.write(new byte[MIB + 1]);
    out.abort();
    assertThat(out.inDoubt()).isEqualTo(MIB);
  }

  @Test
  void interruptedCreateHasAnUnknownOutcomeAndLeavesNoOpenFile() throws Exception {
    Runnable release = hold("create");
    assertFails(
        ErrorCode.OUTCOME_UNKNOWN,
        interrupted(() -> fs.createWithChunk("/f", CreateOptions.DEFAULT)));
    release.run();
    assertThat(fs.stat("/f").openWriters()).isZero();
  }

  @Test
  void syncCoversEarlierChunksOnce() throws Exception {
    write("/f", new byte[MIB]);
    try (FileWriter out = fs.append("/f")) {
      out.write(new byte[MIB + 5]);
      out.flush();
      assertThat(cluster.syncedBytes).isEmpty();
      out.sync();
      assertThat(cluster.syncedBytes.values()).containsExactlyInAnyOrder(MIB, MIB, 5);

      cluster.syncedBytes.clear();
      refuse("layout", ErrorCode.INTERNAL);
      out.write(1);
      out.sync();
      assertThat(cluster.syncedBytes.values()).containsExactly(6);

      interceptors.clear();
      out.write(1);
      out.flush();
      out.write(new byte[MIB]);
      out.sync();
      assertThat(cluster.syncedBytes.values()).containsExactlyInAnyOrder(7, MIB);
    }
  }

  @Test
  void readerSyncsAllChunksOfAClosedFile() throws Exception {
    write("/f", new byte[MIB + 5]);
    try (FileReader reader = fs.open("/f")) {
      assertThat(reader.status().lengthBytes()).isEqualTo(MIB + 5);
      reader.sync();
    }
    assertThat(cluster.syncedBytes.values()).containsExactlyInAnyOrder(MIB, 5);
  }

  @Test
  void syncFailsIfAReplicaNeverConfirms() throws Exception {
    refuse("sync", ErrorCode.UNREACHABLE);
    try (LeaseFs impatient = connect(Duration.ofMillis(200))) {
      FileWriter out = impatient.create("/f");
      out.write(1);
      assertFails(ErrorCode.OUTCOME_UNKNOWN, out::sync);
      assertFails(ErrorCode.OUTCOME_UNKNOWN, out::close);
    }
  }

  @Test
  void writerThatLostItsSessionLeavesAReplacementFileAlone() throws Exception {
    FileWriter out = fs.create("/log");
    out.write(new byte[MIB]);
    out.flush();
    fs.rename("/log", "/log.1", false);
    try (FileWriter next = fs.createWithChunk("/log", CreateOptions.DEFAULT)) {
      refuse("addChunk", ErrorCode.UNKNOWN_SESSION);
      out.write(1);
      assertFails(ErrorCode.NOT_FOUND, out::close);
      next.write(2);
    }
    assertThat(read("/log")).containsExactly(2);
    assertThat(fs.stat("/log").openWriters()).isZero();
  }
}
