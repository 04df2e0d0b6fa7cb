import io.leasefs.client.CreateOptions;
import io.leasefs.client.Election;
import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;

/** Run several copies: the elected one appends to /scheduler.log. See docs/using/locks.md. */
public final class LeaderElection {
  private static final String LOG = "/scheduler.log";

  public static void main(String[] args) throws InterruptedException {
    if (args.length != 2) {
      System.err.println("usage: LeaderElection MASTER_HOST:PORT CANDIDATE_NAME");
      System.exit(2);
    }
    LeaseFs fs = LeaseFs.connect(LeaseFsConfig.of(List.of(ServerAddress.parse(args[0]))));
    fs.touch(LOG, CreateOptions.DEFAULT, System.currentTimeMillis());

    Election election = fs.locks().election("scheduler");
    election.observe(
        leader -> System.out.println("leader: " + leader.map(LockStatus::value).orElse("none")));
    // With this, the next candidate takes over at once after Ctrl-C instead of after the TTL.
    Runtime.getRuntime().addShutdownHook(new Thread(fs::close));

    while (true) {
      try (FencedLock leadership = election.campaign(args[1]);
          RecordAppender log = fs.recordAppender(LOG, leadership.token())) {
        while (leadership.isHeld()) {
          log.append(StandardCharsets.UTF_8.encode(Instant.now() + " " + args[1] + "\n"));
          System.out.println("wrote with token " + leadership.token());
          Thread.sleep(1000);
        }
      } catch (LeaseFsException e) {
        // FENCED means that this process was paused and another leader has opened the file.
        System.out.println("not leading: " + e.getMessage());
        Thread.sleep(1000);
      }
    }
  }
}
