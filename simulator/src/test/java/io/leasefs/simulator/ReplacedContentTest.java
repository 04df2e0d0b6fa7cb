package io.leasefs.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.Resize;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Versioning;
import io.leasefs.simulator.workload.ScriptedMount;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a mount leaves in the trash, or in a versioned bucket, when it changes a file in place. */
class ReplacedContentTest {
  private static final long SECOND = 1_000_000_000L;
  private static final FilePath D = new FilePath("/d");

  @AutoClose private final Script script = new Script(1, 3);
  private final ScriptedMount other = mount(2, false);
  private final FileStatus directory = await(other.mkdir(D));

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachSaveUnderADelegationKeepsTheContentBeforeIt(boolean writeBack) {
    ScriptedMount holder = delegated(writeBack);
    FileStatus file = create(holder, "one");
    save(holder, file, "two");
    save(holder, file, "three");
    await(holder.sync(directory));

    assertThat(trash()).containsExactly("two", "one");
    assertThat(read(file.id())).isEqualTo("three");
  }

  @Test
  void aJournalThatWasNeitherClosedNorSyncedIsNotSent() {
    ScriptedMount holder = delegated(true);
    Descriptor journal = await(holder.open(create(holder, "")));
    await(holder.sync(directory));
    holder.calls.clear();
    write(journal, 0, "pages");
    await(journal.resize(0, Resize.EXACTLY));
    await(journal.release());
    await(holder.sync(directory));

    assertThat(holder.calls).doesNotContain("storeChunks");
    assertThat(trash()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMountThatSkipsTheTrashKeepsNothing(boolean delegated) {
    ScriptedMount holder = delegated ? delegated(true) : mount(1, false);
    holder.skipTrash();
    save(holder, create(delegated ? holder : other, "one"), "two");
    await(holder.sync(directory));

    assertThat(trash()).isEmpty();
  }

  @Test
  void allWritesOfADescriptorAreOneVersionHoweverSlowTheyAre() {
    var enable =
        new PathChange.SetVersioning(
            Optional.of(Versioning.State.ENABLED), false, Optional.empty());
    await(other.change(directory, enable));
    String part = "x".repeat(200);
    writeSlowly(await(other.create(directory, "f")), part);
    FileStatus file = await(other.stat(directory, "f"));
    writeSlowly(await(other.open(file)), "y".repeat(300));
    save(other, file, "z");

    var all = KeyVersions.Query.list(D, "", "", "", Optional.empty(), 100);
    assertThat(await(other.router().ask("versions", m -> m.listKeyVersions(all))).versions())
        .extracting(version -> read(version.status().id()))
        .containsExactly("z", "y".repeat(1_200), part.repeat(4));
  }

  private void writeSlowly(Descriptor open, String part) {
    for (int i = 0; i < 4; i++) {
      write(open, (long) i * part.length(), part);
      script.pass(12 * SECOND);
    }
    await(open.release());
  }

  private ScriptedMount delegated(boolean writeBack) {
    ScriptedMount holder = mount(1, writeBack);
    for (int i = 0; i < 20 && holder.delegated().isEmpty(); i++) {
      await(holder.create(directory, "warm" + i, 1).thenCompose(Descriptor::release));
      script.pass(SECOND / 10);
    }
    assertThat(holder.delegated()).containsExactly(D);
    return holder;
  }

  private FileStatus create(ScriptedMount mount, String content) {
    Descriptor open = await(mount.create(directory, "f"));
    if (!content.isEmpty()) {
      write(open, 0, content);
    }
    await(open.release());
    return await(mount.stat(directory, "f"));
  }

  /** As a shell does, which closes a duplicate of the descriptor before its command writes. */
  private void save(ScriptedMount mount, FileStatus file, String content) {
    Descriptor open = await(mount.open(file));
    await(open.resize(0, Resize.EXACTLY));
    await(open.close());
    write(open, 0, content);
    await(open.release());
  }

  private void write(Descriptor open, long offset, String text) {
    await(open.write(offset, UTF_8.encode(text)));
  }

  /** Newest first. */
  private List<String> trash() {
    return script.world.read(view -> view.trash(Optional.empty())).stream()
        .map(Trashed::id)
        .map(this::read)
        .toList();
  }

  private String read(FileId file) {
    FileStatus status = script.world.read(view -> view.stat(file)).orElseThrow();
    return UTF_8.decode(await(other.read(status))).toString();
  }

  private ScriptedMount mount(int host, boolean writeBack) {
    return new ScriptedMount(script.world, script.clientHost(host).begin(), 20 * SECOND, writeBack);
  }

  private <T> T await(CompletableFuture<T> future) {
    script.until(40 * SECOND, "an answer", future::isDone);
    return future.join();
  }
}
