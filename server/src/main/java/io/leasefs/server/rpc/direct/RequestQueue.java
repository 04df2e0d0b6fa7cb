package io.leasefs.server.rpc.direct;

import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.model.DataRange;
import io.leasefs.server.rpc.direct.DirectReadTransport.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Looks ahead in a connection's pipelined requests, so that adjacent ones become one long disk
 * read. Not thread-safe.
 */
final class RequestQueue {
  /** A hard disk needs several times as long for this many full requests as for a seek. */
  private static final int MAX_AHEAD = 4;

  private final DirectReadTransport transport;

  /** The first is being served. */
  private final List<Request> requests = new ArrayList<>();

  /** How many of the requests {@link #upcoming} has covered. */
  private int prefetched;

  RequestQueue(DirectReadTransport transport) {
    this.transport = transport;
  }

  /** Ends the current request and waits for the next. */
  Request next() throws IOException {
    if (!requests.isEmpty()) {
      requests.removeFirst();
      prefetched = Math.max(0, prefetched - 1);
    }
    if (requests.isEmpty()) {
      requests.add(transport.next());
    }
    return requests.getFirst();
  }

  /** Returns the next range to load, once the current request is the last that has been loaded. */
  Optional<DataRange> upcoming() throws IOException {
    ChunkRange current = requests.getFirst().range();
    if (prefetched > 1 || current.end() - current.offset() <= DirectReads.MAX_SHORT_BYTES) {
      return Optional.empty();
    }
    while (requests.size() <= MAX_AHEAD && transport.hasNext()) {
      requests.add(transport.next());
    }
    DataRange run = null;
    for (Request request : requests.subList(prefetched, requests.size())) {
      ChunkRange range = request.range();
      if (!request.allowed()
          || !range.chunk().equals(current.chunk())
          || (run != null && range.offset() != run.end())) {
        break;
      }
      run = new DataRange(run == null ? range.offset() : run.start(), range.end());
      prefetched++;
    }
    return Optional.ofNullable(run);
  }
}
