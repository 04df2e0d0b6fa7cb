package io.leasefs.simulator;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.Resize;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.Xattrs;
import io.leasefs.mirror.tree.ClusterFiles;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.PlainClient;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Stream;

/** A directory in a simulated cluster, which a test changes and reads by relative paths. */
final class ScriptedTree {
  static final FilePath ROOT = FilePath.parse("/data");

  final PlainClient client;
  final ClusterFiles files;
  private final TwoSiteScript script;
  private final Random random;
  private int snapshots;

  ScriptedTree(TwoSiteScript script, Script site) {
    this.script = script;
    this.random = new SplitMixRandom(site.loop.random().nextLong());
    this.client = script.client(site);
    this.files = client.newClusterFiles();
    script.await(client.mkdirs(ROOT));
  }

  static FilePath path(String name) {
    return name.isEmpty() ? ROOT : ROOT.child(name);
  }

  ByteBuffer bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  void mkdirs(String name) {
    script.await(client.mkdirs(path(name)));
  }

  void put(String name, int length) {
    script.await(client.put(path(name), bytes(length)));
  }

  /** Creates a file whose chunks are sealed at the given length. */
  void create(String name, int chunks, int chunkLength) {
    AsyncAppender file = script.await(client.create(path(name)));
    Optional<SealedChunk> seal = Optional.empty();
    for (int i = 0; i < chunks; i++) {
      seal = script.await(file.appendCut(bytes(chunkLength), true)).seal();
    }
    script.await(file.close(seal, false));
  }

  void edit(String name, Function<Descriptor, CompletableFuture<?>> edit) {
    script.await(client.editAsMount(path(name), edit));
  }

  void write(String name, long offset, int length) {
    edit(name, file -> file.write(offset, bytes(length)));
  }

  void resize(String name, long length) {
    edit(name, file -> file.resize(length, Resize.EXACTLY));
  }

  void change(String name, PathChange change) {
    script.await(files.apply(List.of(change.at(path(name)))));
  }

  void rename(String from, String to) {
    change(from, new PathChange.Rename(path(to), false));
  }

  void link(String existing, String name) {
    change(name, new PathChange.CreateLink(path(existing)));
  }

  void cloneTo(String from, String to, SnapshotApi.CloneMode mode) {
    run((master, id) -> master.cloneTree(id, path(from), path(to), mode));
  }

  void concat(String file, String... added) {
    List<FilePath> paths = Stream.of(added).map(ScriptedTree::path).toList();
    run((master, id) -> master.concat(id, path(file), paths));
  }

  void restore(String snapshot) {
    run((master, id) -> master.restoreSnapshot(id, ROOT, snapshot));
  }

  void run(BiFunction<MasterApi, RequestId, CompletableFuture<FileStatus>> change) {
    script.await(files.router().change("test", change));
  }

  /** Each stored chunk in a snapshot, where it is closest to the beginning of a file. */
  Map<ChunkHandle, ChunkLayout> chunks(String snapshot) {
    NavigableMap<String, FileStatus> entries = new TreeMap<>();
    collect("", stat(".snapshot/" + snapshot), entries);
    Map<ChunkHandle, ChunkLayout> chunks = new HashMap<>();
    BinaryOperator<ChunkLayout> earlier =
        BinaryOperator.minBy(Comparator.comparingLong(ChunkLayout::fileOffset));
    for (FileStatus file : entries.values()) {
      if (file.lengthBytes() > 0) {
        ask(master -> master.layout(file.path(), 0, 1_024))
            .storedChunks()
            .forEach(chunk -> chunks.merge(chunk.handle(), chunk, earlier));
      }
    }
    return chunks;
  }

  void delete(String name) {
    change(name, new PathChange.Delete(true, true, false));
  }

  void setXattr(String name, String xattr, String value) {
    Xattrs one = Xattrs.NONE.with(xattr, value.getBytes(ISO_8859_1));
    change(name, new PathChange.SetXattr(one, true, true));
  }

  void setModified(String name, Instant time) {
    change(name, new PathChange.SetTimes(new ExactTimes(Optional.empty(), Optional.of(time))));
  }

  void setMode(String name, int mode) {
    change(
        name, new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty()));
  }

  FileStatus stat(String name) {
    return script.await(client.stat(path(name)));
  }

  <T> T ask(Function<MasterApi, CompletableFuture<T>> request) {
    return script.await(files.router().ask("test", request));
  }

  /** Takes a snapshot and returns its name. */
  String snapshot() {
    String name = "s" + ++snapshots;
    script.await(
        files.router().change("snapshot", (master, id) -> master.createSnapshot(id, ROOT, name)));
    return name;
  }

  /** All entries by path, with the root under the empty one. */
  NavigableMap<String, FileStatus> entries() {
    NavigableMap<String, FileStatus> entries = new TreeMap<>();
    collect("", stat(""), entries);
    return entries;
  }

  private void collect(String name, FileStatus status, Map<String, FileStatus> entries) {
    entries.put(name, status);
    if (status.isDirectory()) {
      for (FileStatus entry : ask(master -> master.list(status.path(), "", 10_000))) {
        collect(entry.path().text().substring(ROOT.text().length() + 1), entry, entries);
      }
    }
  }

  /** One line for each name, with all that a copy must keep. It uses none of the mirror's code. */
  List<String> describe() {
    List<String> lines = new ArrayList<>();
    Map<FileId, String> firstNames = new HashMap<>();
    entries()
        .forEach((name, status) -> {
          String first = firstNames.putIfAbsent(status.id(), name);
          lines.add(name + (first == null ? describe(status) : " is also " + first));
        });
    return lines;
  }

  private String describe(FileStatus status) {
    Xattrs xattrs = status.details().xattrs();
    return List.of(
            status.isDirectory(),
            status.owner() + ":" + status.group(),
            Integer.toOctalString(status.mode()),
            status.modifiedTime(),
            status.details().links(),
            status.details().linkTarget(),
            xattrs + " " + xattrs.hashCode(),
            status.lengthBytes(),
            status.lengthBytes() == 0 ? 0 : script.await(client.read(status.path())).hashCode())
        .toString();
  }
}
