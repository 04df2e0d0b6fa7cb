package io.leasefs.server.start;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import io.leasefs.common.api.IdentityApi.Revocation;
import io.leasefs.common.api.IdentityApi.RevocationList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A chunkserver's copy of the revoked names, from which a restored master learns those that its
 * backup lacks. Each data directory has one. Its lines are a checksum of the rest, the version, and
 * each name with its time.
 */
public final class RevocationFile {
  private static final Logger logger = LoggerFactory.getLogger(RevocationFile.class);
  private static final String FILE = "revoked";

  private RevocationFile() {}

  /** The newest intact copy, or an empty list. */
  public static RevocationList read(List<Path> directories) {
    RevocationList newest = new RevocationList(0, List.of());
    for (Path directory : directories) {
      try {
        RevocationList list = parse(Files.readString(directory.resolve(FILE)));
        newest = list.version() > newest.version() ? list : newest;
      } catch (NoSuchFileException _) {
        // No name has been revoked since this directory was added.
      } catch (IOException e) {
        logger.warn("revoked names cannot be read directory={} error={}", directory, e.toString());
      }
    }
    return newest;
  }

  /** Writes lists in the background. Only the newest one waits for a slow disk. */
  public static Consumer<RevocationList> writer(Supplier<List<Path>> directories) {
    Executor thread =
        new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(1),
            Thread.ofPlatform().name("revocations").daemon().factory(),
            new ThreadPoolExecutor.DiscardOldestPolicy());
    return list -> thread.execute(() -> write(directories.get(), list));
  }

  static void write(List<Path> directories, RevocationList list) {
    StringBuilder body = new StringBuilder().append(list.version()).append('\n');
    list.entries().forEach(one -> body.append(one.name() + " " + one.revokedMillis() + "\n"));
    byte[] bytes = (DirectoryIdentity.crc(body.toString()) + "\n" + body).getBytes(UTF_8);
    for (Path directory : directories) {
      try {
        DurableFile.replace(directory.resolve(FILE), bytes);
      } catch (IOException e) {
        logger.warn(
            "revoked names cannot be stored directory={} error={}", directory, e.toString());
      }
    }
  }

  private static RevocationList parse(String text) throws IOException {
    List<String> parts = Splitter.on('\n').limit(2).splitToList(text);
    if (parts.size() < 2 || !parts.getFirst().equals(DirectoryIdentity.crc(parts.getLast()))) {
      throw new IOException("the file '" + FILE + "' is corrupt");
    }
    List<String> lines = parts.getLast().lines().toList();
    return new RevocationList(
        Long.parseLong(lines.getFirst()),
        lines.stream()
            .skip(1)
            .map(Splitter.on(' ')::splitToList)
            .map(words -> new Revocation(words.getFirst(), Long.parseLong(words.getLast())))
            .toList());
  }
}
