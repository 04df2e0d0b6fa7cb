package io.leasefs.client.fake;

import io.leasefs.client.file.OpenFile;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A master and one chunkserver in memory, that do what they promise and nothing goes wrong. The
 * master declines every small file at its close, so all data travels in frames.
 */
public final class MemoryCluster {
  /** The chunkserver. */
  public final ChunkApi chunkServer = new Server();

  /** The master. */
  public final FakeMaster master = new Master();

  private final int chunkBytes;
  private ServerAddress address = Layouts.address(1);
  private final Map<FilePath, MemoryFile> files = new TreeMap<>();
  private final List<MemoryChunk> chunks = new ArrayList<>();
  private long nextId = 1;

  /** Frames that take effect, and whose answers are lost. */
  public volatile Predicate<Frame> unanswered = frame -> false;

  /** The length of each chunk when it was last synced. */
  public final Map<ChunkHandle, Integer> syncedBytes = new ConcurrentHashMap<>();

  public MemoryCluster(int chunkBytes) {
    this.chunkBytes = chunkBytes;
    files.put(FilePath.ROOT, new MemoryFile(new FileId(0), true));
  }

  /** Where the chunkserver listens. */
  public synchronized void at(ServerAddress listening) {
    address = listening;
  }

  private static final class MemoryFile {
    final FileId id;
    final boolean folder;
    final List<MemoryChunk> chunks = new ArrayList<>();
    int writers;

    MemoryFile(FileId id, boolean folder) {
      this.id = id;
      this.folder = folder;
    }

    long length() {
      return chunks.stream().filter(c -> c.seal.isPresent()).mapToLong(c -> c.length).sum();
    }
  }

  private static final class MemoryChunk {
    final ChunkHandle handle;
    final FileId file;
    final int index;
    final long fileOffset;
    final Map<Long, FrameAnswer> table = new TreeMap<>();

    /** An editor has sequences of its own. */
    final Map<Long, FrameAnswer> editorTable = new TreeMap<>();

    byte[] bytes = new byte[4096];
    int length;
    long serial;
    Optional<ChunkSeal> seal = Optional.empty();

    MemoryChunk(ChunkHandle handle, FileId file, int index, long fileOffset) {
      this.handle = handle;
      this.file = file;
      this.index = index;
      this.fileOffset = fileOffset;
    }
  }

  private synchronized <T> CompletableFuture<T> answer(Supplier<T> answer) {
    try {
      return CompletableFuture.completedFuture(answer.get());
    } catch (LeaseFsException refused) {
      return CompletableFuture.failedFuture(refused);
    }
  }

  private MemoryFile at(FilePath path) {
    MemoryFile file = path.anchor().map(this::by).orElseGet(() -> files.get(path));
    if (file == null) {
      throw new LeaseFsException(ErrorCode.NOT_FOUND, path + ": not found");
    }
    return file;
  }

  private MemoryFile by(FileId id) {
    return files.values().stream().filter(f -> f.id.equals(id)).findFirst().orElseThrow();
  }

  private FilePath pathOf(MemoryFile file) {
    return files.entrySet().stream()
        .filter(e -> e.getValue() == file)
        .findFirst()
        .orElseThrow()
        .getKey();
  }

  private FileStatus status(MemoryFile file) {
    return new FileStatus(
        pathOf(file),
        file.id,
        file.folder,
        file.length(),
        1,
        file.folder ? 0 : chunkBytes,
        Durability.REPLICATED,
        0644,
        0,
        0,
        file.writers,
        file.chunks.size(),
        "",
        "",
        !file.chunks.isEmpty() && file.chunks.get(file.chunks.size() - 1).seal.isEmpty(),
        FileDetails.UNKNOWN);
  }

  private ChunkLayout layout(MemoryChunk chunk) {
    return layout(chunk, chunk.seal.isEmpty());
  }

  private ChunkLayout layout(MemoryChunk chunk, boolean hasPrimary) {
    ServerId server = new ServerId("cs1");
    Member member = new Member(server, new DiskId("disk"), new ReplicaId(1));
    return new ChunkLayout(
        new ChunkSpec(chunk.handle, chunk.file, chunkBytes, Durability.REPLICATED),
        chunk.index,
        chunk.fileOffset,
        new Configuration(
            1, hasPrimary ? Optional.of(server) : Optional.empty(), List.of(member), 0),
        List.of(new Location(member, address, "rack", /* slow= */ false)),
        chunk.seal,
        1,
        /* recovering= */ false,
        List.of());
  }

  private MemoryChunk addChunk(MemoryFile file) {
    long offset = 0;
    if (!file.chunks.isEmpty()) {
      MemoryChunk last = file.chunks.get(file.chunks.size() - 1);
      offset = last.fileOffset + last.length;
    }
    MemoryChunk chunk =
        new MemoryChunk(new ChunkHandle(chunks.size()), file.id, file.chunks.size(), offset);
    chunks.add(chunk);
    file.chunks.add(chunk);
    return chunk;
  }

  private final class Master extends FakeMaster {
    @Override
    public CompletableFuture<Greeting> greet(
        ClientId client, Locality locality, ClientDescription description) {
      return answer(() -> greeting(0, chunkBytes, 1));
    }

    private OpenFile open(MemoryFile file) {
      file.writers++;
      Optional<ChunkLayout> last =
          file.chunks.isEmpty()
              ? Optional.empty()
              : Optional.of(MemoryCluster.this.layout(file.chunks.get(file.chunks.size() - 1)));
      return new OpenFile(status(file), new SessionId(1), nextId++, last, Optional.empty());
    }

    @Override
    public CompletableFuture<OpenFile> create(RequestId id, CreateFile request, Locality writer) {
      return answer(() -> {
        MemoryFile file = newFile(request.path());
        if (request.firstChunk()) {
          MemoryCluster.this.addChunk(file);
        }
        return open(file);
      });
    }

    private MemoryFile newFile(FilePath path) {
      if (files.containsKey(path)) {
        throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, path + ": exists already");
      }
      if (!files.containsKey(path.parent())) {
        throw new LeaseFsException(ErrorCode.NOT_FOUND, path + ": parent directory does not exist");
      }
      MemoryFile file = new MemoryFile(new FileId(nextId++), false);
      files.put(path, file);
      return file;
    }

    @Override
    public CompletableFuture<SmallFiles.Reservation> reserveChunks(
        RequestId id, int count, int replication, List<ServerId> avoid, Locality writer) {
      var target = new SmallFiles.Target(new ServerId("cs1"), new DiskId("disk"), address);
      return answer(() ->
          new SmallFiles.Reservation(
              new SessionId(1),
              new ChunkHandle(1 << 20),
              new FileId(1 << 20),
              count,
              List.of(target)));
    }

    @Override
    public CompletableFuture<SmallFiles.BatchResult> writeFiles(
        RequestId id, SmallFiles.Batch batch) {
      return answer(() ->
          new SmallFiles.BatchResult(
              new SessionId(1), nextId++, batch.changes().stream().map(this::outcome).toList()));
    }

    private SmallFiles.Outcome outcome(SmallFiles.Change change) {
      try {
        if (change instanceof SmallFiles.Create create) {
          return new SmallFiles.Succeeded(open(newFile(create.path())).status());
        }
        if (change instanceof SmallFiles.Close close && close.content().isEmpty()) {
          return new SmallFiles.Succeeded(close(close.file(), close.publication()));
        }
        throw LeaseFsException.invalid("declined: " + change);
      } catch (LeaseFsException refused) {
        return new SmallFiles.Failed(refused.code(), refused.getMessage(), refused.reason(), "");
      }
    }

    @Override
    public CompletableFuture<OpenFile> openForWrite(RequestId id, FilePath path, long token) {
      return answer(() -> open(at(path)));
    }

    @Override
    public CompletableFuture<OpenFile> reopenForWrite(
        RequestId id, FilePath path, long token, FileId file) {
      return answer(() -> {
        if (!at(path).id.equals(file)) {
          throw new LeaseFsException(ErrorCode.NOT_FOUND, path + ": has been moved or replaced");
        }
        return open(at(path));
      });
    }

    @Override
    public CompletableFuture<AddedChunk> addChunk(
        RequestId id,
        FileId file,
        int afterIndex,
        Optional<ChunkSeal> seal,
        int neededBytes,
        Locality writer) {
      return answer(() -> {
        MemoryFile found = by(file);
        if (found.chunks.size() == afterIndex + 1) {
          MemoryCluster.this.addChunk(found);
        }
        return new AddedChunk(
            MemoryCluster.this.layout(found.chunks.get(afterIndex + 1)), Optional.empty());
      });
    }

    @Override
    public CompletableFuture<FileStatus> close(
        RequestId id,
        FileId file,
        long openNumber,
        Optional<SealedChunk> sealed,
        Optional<Publication> publication,
        boolean endSession) {
      return answer(() -> close(file, publication));
    }

    private FileStatus close(FileId file, Optional<Publication> publication) {
      MemoryFile found = by(file);
      if (publication.isPresent()) {
        FilePath target = publication.get().target();
        if (files.containsKey(target) && !publication.get().replace()) {
          throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, target + ": exists already");
        }
        files.values().remove(found);
        files.put(target, found);
      }
      found.writers--;
      if (found.writers == 0 && !found.chunks.isEmpty()) {
        MemoryChunk last = found.chunks.get(found.chunks.size() - 1);
        if (last.seal.isEmpty()) {
          last.seal = Optional.of(new ChunkSeal(++last.serial, last.length, 0));
        }
      }
      return status(found);
    }

    private FileLayout layout(MemoryFile file, int fromIndex, int limit) {
      return new FileLayout(
          file.id,
          status(file),
          file.chunks.stream()
              .skip(fromIndex)
              .limit(limit)
              .map(MemoryCluster.this::layout)
              .toList(),
          file.chunks.size() - fromIndex <= limit);
    }

    @Override
    public CompletableFuture<FileLayout> layout(FilePath path, int fromIndex, int limit) {
      return answer(() -> layout(at(path), fromIndex, limit));
    }

    @Override
    public CompletableFuture<FileLayout> layout(FileId file, int fromIndex, int limit) {
      return answer(() -> layout(by(file), fromIndex, limit));
    }

    /** Supports only writes within a sealed chunk, which stays sealed. */
    @Override
    public CompletableFuture<FileLayout> locateWrite(FileId file, long openNumber, long offset) {
      return answer(() -> {
        MemoryFile found = by(file);
        List<ChunkLayout> located =
            found.chunks.stream()
                .filter(c -> c.fileOffset <= offset && offset < c.fileOffset + c.length)
                .map(c -> MemoryCluster.this.layout(c, true))
                .toList();
        return new FileLayout(file, status(found), located, true);
      });
    }

    @Override
    public CompletableFuture<ChunkLayout> chunkLayout(
        ChunkHandle chunk, long knownVersion, long waitNanos) {
      return answer(() -> MemoryCluster.this.layout(chunks.get((int) chunk.value())));
    }

    @Override
    public CompletableFuture<Void> reportSilent(
        ChunkHandle chunk, long version, boolean connectionReset) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Long> renew(
        ClientId client, SessionId session, Optional<ActivityReport> activity) {
      return CompletableFuture.completedFuture(60_000_000_000L);
    }

    @Override
    public CompletableFuture<FileStatus> stat(FilePath path) {
      return answer(() -> status(at(path)));
    }

    @Override
    public CompletableFuture<List<FileStatus>> list(FilePath path, String after, int limit) {
      return answer(() -> {
        MemoryFile folder = at(path);
        if (!folder.folder) {
          return List.of(status(folder));
        }
        return files.entrySet().stream()
            .filter(e -> !e.getKey().isRoot() && e.getKey().parent().equals(path))
            .filter(e -> e.getKey().name().compareTo(after) > 0)
            .limit(limit)
            .map(e -> status(e.getValue()))
            .toList();
      });
    }

    @Override
    public CompletableFuture<FileStatus> mkdir(
        RequestId id, FilePath path, boolean parents, int mode) {
      return answer(() -> {
        files.putIfAbsent(path, new MemoryFile(new FileId(nextId++), true));
        return status(at(path));
      });
    }

    @Override
    public CompletableFuture<FileStatus> rename(
        RequestId id, FilePath from, FilePath to, boolean replace) {
      return answer(() -> {
        if (files.containsKey(to) && !replace) {
          throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, to + ": exists already");
        }
        MemoryFile file = at(from);
        files.remove(from);
        files.put(to, file);
        return status(file);
      });
    }

    @Override
    public CompletableFuture<Void> delete(
        RequestId id, FilePath path, boolean recursive, boolean skipTrash) {
      CompletableFuture<MemoryFile> removed =
          answer(() -> {
            MemoryFile file = at(path);
            files.remove(path);
            return file;
          });
      return removed.thenAccept(file -> {});
    }
  }

  private final class Server extends FakeChunkServer {
    @Override
    public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
      return new FrameStream() {
        @Override
        public void send(Frame frame) {
          FrameAnswer answer = handle(frame);
          if (!unanswered.test(frame)) {
            answers.accept(
                new NamedAnswer(frame.chunk(), frame.session().value(), frame.sequence(), answer));
          }
        }

        @Override
        public boolean isReady() {
          return true;
        }

        @Override
        public void onReady(Runnable task) {}

        @Override
        public void close() {
          broken.accept("closed");
        }
      };
    }

    @Override
    public CompletableFuture<Void> storeChunks(
        DiskId disk, List<SmallFiles.Chunk> small, List<ServerId> chain) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> sync(
        ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
      return answer(() -> chunks.get((int) chunk.value()).length)
          .thenAccept(length -> syncedBytes.put(chunk, length));
    }

    private FrameAnswer handle(Frame frame) {
      if (!frame.checksums().match(frame.payload(), Frame.PIECE)) {
        return new FrameAnswer.Refused(ErrorCode.CORRUPT, "checksum");
      }
      synchronized (MemoryCluster.this) {
        MemoryChunk chunk = chunks.get((int) frame.chunk().value());
        return (frame.kind() == MutationKind.WRITE || frame.kind() == MutationKind.ABORT
                ? chunk.editorTable
                : chunk.table)
            .computeIfAbsent(frame.sequence(), s -> apply(chunk, frame));
      }
    }

    private FrameAnswer apply(MemoryChunk chunk, Frame frame) {
      int bytes = frame.payload().remaining();
      if (frame.kind() == MutationKind.WRITE) {
        frame.payload().duplicate().get(chunk.bytes, (int) frame.offset(), bytes);
        return new FrameAnswer.Applied(frame.offset(), 1, ++chunk.serial, Optional.empty());
      }
      boolean full = chunk.length + bytes > chunkBytes;
      if (chunk.seal.isPresent() || full) {
        if (chunk.seal.isEmpty()) {
          chunk.seal = Optional.of(new ChunkSeal(++chunk.serial, chunk.length, 0));
        }
        return new FrameAnswer.ChunkFull(1, chunk.seal.orElseThrow());
      }
      if (chunk.bytes.length < chunk.length + bytes) {
        chunk.bytes = Arrays.copyOf(chunk.bytes, Math.max(2 * chunk.length, chunk.length + bytes));
      }
      int offset = chunk.length;
      frame.payload().duplicate().get(chunk.bytes, offset, bytes);
      chunk.length += bytes;
      long serial = ++chunk.serial;
      if (frame.seals() || frame.kind() == MutationKind.SEAL) {
        chunk.seal = Optional.of(new ChunkSeal(++chunk.serial, chunk.length, 0));
      }
      return new FrameAnswer.Applied(offset, 1, serial, chunk.seal);
    }

    @Override
    public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
      MemoryChunk chunk;
      int length;
      synchronized (MemoryCluster.this) {
        chunk = chunks.get((int) request.chunk().value());
        length = chunk.length;
      }
      long end = Math.min(length, request.offset() + request.lengthBytes());
      for (long at = request.offset(); at < end; at += Frame.MAX_PAYLOAD) {
        int bytes = (int) Math.min(end - at, Frame.MAX_PAYLOAD);
        ByteBuffer payload = ByteBuffer.wrap(chunk.bytes, (int) at, bytes);
        parts.accept(new ReadPart(at, Checksums.of(payload, Frame.PIECE), payload));
      }
      return CompletableFuture.completedFuture(new ReadEnd(length, 1, chunk.seal.isPresent()));
    }
  }
}
