package io.leasefs.common.api;

import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.TimeSpentProto;
import io.leasefs.proto.v1.WaitTimeProto;
import java.util.Locale;

/**
 * The limits and derived figures of the messages in {@code activity.proto}, which tell which
 * clients load the cluster.
 *
 * <p>The master measures only a client's requests and two parts of the time that they spend. All
 * other figures come from the clients' reports, and must be labelled so.
 */
@Internal
public final class Activity {
  /** The most rows in each table of a sample. */
  public static final int MAX_ROWS = 200;

  private Activity() {}

  /** What makes a row come first. */
  public enum Order {
    /** See {@link Load#weight}. */
    LOAD,
    OPERATIONS,
    BYTES,
    LATENCY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }

    public double of(Load load) {
      return switch (this) {
        case LOAD -> load.weight();
        case OPERATIONS -> load.operations();
        case BYTES -> load.bytes();
        case LATENCY -> load.latencyNanos();
      };
    }
  }

  /** Asks about one client. Another user may have sent reports under the same key. */
  public static GetActivityRequest about(ClientStatusProto client, int limit) {
    GetActivityRequest.Builder request =
        GetActivityRequest.newBuilder().setLimit(limit).setClient(client.getClient());
    if (!client.getIdentity().isEmpty()) {
      request.setUser(client.getIdentity());
    }
    return request.build();
  }

  /** The waits for the master without the recalls, by the client's clock if it reports. */
  public static Wait masterWait(TimeSpentProto time) {
    WaitTimeProto all = time.hasReported() ? time.getReported().getMaster() : time.getRequests();
    return new Wait(all.getCalls(), all.getNanos() - time.getRecalls().getNanos());
  }
}
