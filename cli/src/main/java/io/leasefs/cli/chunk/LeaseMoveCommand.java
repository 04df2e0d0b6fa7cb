package io.leasefs.cli.chunk;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.AdminApi.LeaseStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs lease transfer} and {@code leasefs lease revoke}. */
abstract class LeaseMoveCommand extends BaseCommand {
  @Option(names = "--dry-run", description = "Only show which lease would be revoked.")
  private boolean dryRun;

  @Parameters(paramLabel = "CHUNK", description = "Handle, PATH#INDEX, or PATH.")
  private String chunk = "";

  /** The next primary; empty if the master chooses. */
  abstract Optional<ServerId> successor();

  @Override
  protected int run() {
    Optional<ServerId> to = successor();
    LeaseStatus before = LeaseCommand.current(this, chunk);
    if (!before.revoked() && to.equals(Optional.of(before.holder()))) {
      return print(before, Optional.of(before), before.holder() + " is already the primary");
    }
    if (dryRun) {
      return print(before, Optional.of(before), "would revoke the lease of " + before.holder());
    }
    await(client().admin().moveLease(before.chunk(), before.version(), to));
    waiting("the lease of " + before.holder() + " to move")
        .until(
            () -> isReplaced(before),
            () -> "",
            "the move continues; see 'leasefs why " + before.chunk() + "'");
    ChunkStatus status = await(client().admin().chunk(before.chunk()));
    Optional<LeaseStatus> after = status.lease();
    String outcome =
        after
            .map(lease ->
                (lease.holder().equals(before.holder())
                        ? lease.holder() + " has a new lease"
                        : "lease moved from " + before.holder() + " to " + lease.holder())
                    + " (version "
                    + lease.version()
                    + ")")
            .orElse(
                "the lease of "
                    + before.holder()
                    + " ended and the chunk "
                    + (status.layout().seal().isPresent() ? "was sealed" : "has no primary"));
    if (to.isPresent() && !to.equals(after.map(LeaseStatus::holder))) {
      throw new LeaseFsException(
          ErrorCode.NOT_PRIMARY,
          to.get() + " did not take over chunk " + before.chunk() + ": " + outcome,
          "see 'leasefs lease timeline " + before.chunk() + "'");
    }
    return print(before, after, outcome);
  }

  private boolean isReplaced(LeaseStatus before) {
    ChunkStatus now = await(client().admin().chunk(before.chunk()));
    return now.lease()
        .map(lease -> lease.version() > before.version())
        .orElse(now.layout().seal().isPresent());
  }

  private int print(LeaseStatus before, Optional<LeaseStatus> after, String outcome) {
    return done(
        Json.object(
            "before",
            LeaseCommand.json(before),
            "after",
            after.map(LeaseCommand::json).orElse(null)),
        "chunk " + before.chunk() + ": " + outcome);
  }

  @Command(
      name = "transfer",
      description = "Make another replica the primary of a chunk.",
      footer =
          """
          Writers pause briefly and lose nothing. If the old primary does not answer, the
          transfer waits until its lease has expired.

          Examples:
            exec 5> >(leasefs append --create - /live.log)   # keeps the file open
            echo hello >&5; first=$(leasefs lease get /live.log --wait --primary)
            leasefs lease revoke /live.log
            leasefs lease transfer /live.log --to "$first"
            exec 5>&-; wait $!
          """)
  static final class Transfer extends LeaseMoveCommand {
    @Option(
        names = "--to",
        required = true,
        paramLabel = "NODE",
        description = "The new primary. It must have a replica; see 'chunk ls'.")
    private String to = "";

    @Override
    Optional<ServerId> successor() {
      return Optional.of(new ServerId(to));
    }
  }

  @Command(
      name = "revoke",
      description = "End a chunk's lease and let the master choose the next primary.",
      footer =
          """
          The master chooses another replica if one is available. Writers pause briefly and lose
          nothing. To move all leases and replicas off a server, use 'node drain'.

          Examples:
            exec 5> >(leasefs append --create - /live.log)   # keeps the file open
            echo hello >&5; leasefs lease get /live.log --wait
            leasefs lease revoke /live.log
            exec 5>&-; wait $!
          """)
  static final class Revoke extends LeaseMoveCommand {
    @Override
    Optional<ServerId> successor() {
      return Optional.empty();
    }
  }
}
