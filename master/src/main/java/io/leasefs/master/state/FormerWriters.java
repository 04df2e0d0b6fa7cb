package io.leasefs.master.state;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The clients that no longer have a file open, but whose writes to it may still be in flight. A
 * file is kept for as long as it has chunks in use, so the number of such files bounds this table.
 */
final class FormerWriters {
  /** A file with more counts as written by every client. */
  static final int MAX_PER_FILE = 32;

  private static final List<ClientKey> EVERY_CLIENT = List.of();

  private final Predicate<FileId> hasChunksInUse;

  /** Begins with the file that {@link #sweep} examines next. */
  private final SequencedMap<FileId, List<ClientKey>> files = new LinkedHashMap<>();

  FormerWriters(Predicate<FileId> hasChunksInUse) {
    this.hasChunksInUse = hasChunksInUse;
  }

  /** Called when an opening of the client ends, for whatever reason. */
  void add(FileId file, ClientKey client) {
    if (!hasChunksInUse.test(file)) {
      return;
    }
    sweep();
    List<ClientKey> known = files.get(file);
    if (known == null) {
      files.put(file, List.of(client));
    } else if (!includes(known, client)) {
      files.put(
          file,
          known.size() == MAX_PER_FILE
              ? EVERY_CLIENT
              : Stream.concat(known.stream(), Stream.of(client)).toList());
    }
  }

  void addUnknown(FileId file) {
    files.put(file, EVERY_CLIENT);
  }

  /** Reads the whole table, which an eviction does once under each leader. */
  Stream<FileId> filesOf(ClientKey client) {
    return files.entrySet().stream()
        .filter(file -> includes(file.getValue(), client))
        .map(Map.Entry::getKey);
  }

  private static boolean includes(List<ClientKey> clients, ClientKey client) {
    return clients.equals(EVERY_CLIENT) || clients.contains(client);
  }

  /** Examines two files, which is enough to keep up with the additions. */
  private void sweep() {
    for (int i = Math.min(2, files.size()); i > 0; i--) {
      Map.Entry<FileId, List<ClientKey>> oldest = files.pollFirstEntry();
      if (hasChunksInUse.test(oldest.getKey())) {
        files.put(oldest.getKey(), oldest.getValue());
      }
    }
  }

  void write(StateSink sink) {
    sink.number(files.size());
    files.forEach((file, clients) -> {
      sink.number(file.value());
      sink.list(clients, client -> sink.number(client.value()));
    });
  }

  void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      files.put(new FileId(source.number()), source.list(() -> new ClientKey(source.number())));
    }
  }
}
