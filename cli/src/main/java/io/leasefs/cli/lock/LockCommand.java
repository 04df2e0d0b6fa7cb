package io.leasefs.cli.lock;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.HumanValues;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.Table;
import io.leasefs.client.LockOptions;
import io.leasefs.client.Locks;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Acquire, release and list locks.",
    subcommands = {
      LockRunCommand.class,
      LockCommand.Acquire.class,
      LockCommand.Release.class,
      LockCommand.Ls.class,
      LockCommand.Get.class
    },
    footer =
        """

        Examples:
          leasefs lock run backup -- sleep 1
          leasefs lock ls
        """)
final class LockCommand extends CommandGroup {
  static Map<String, Object> json(LockStatus lock) {
    return Json.object(
        "name", lock.name(),
        "token", lock.token(),
        "owner", lock.owner(),
        "value", lock.value(),
        "acquired", Quantities.instant(lock.acquiredMillis()),
        "ttlMillis", lock.ttlNanos() / 1_000_000,
        "remainingMillis", lock.remainingNanos() / 1_000_000,
        "waiters", lock.waiters());
  }

  static LockStatus require(Locks locks, String name) {
    return locks
        .get(name)
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.NOT_FOUND, "nobody holds " + name, "see 'leasefs lock ls'"));
  }

  @Command(
      name = "acquire",
      description = "Acquire a lock and print its fencing token.",
      footer =
          """

          Without --hold, nothing renews the lock: it ends after --ttl or with 'lock release'.

          Examples:
            token=$(leasefs lock acquire deploy --ttl 5m)
            leasefs lock release deploy --token $token
            leasefs lock acquire maintenance --hold  # until Ctrl-C
          """)
  static final class Acquire extends AcquiringCommand {
    @Option(
        names = "--hold",
        description = "Keep running and renew the lock; exit with 8 if it is lost.")
    private boolean hold;

    @Override
    int run(LockOptions options) throws Exception {
      if (hold) {
        return holdUntilLost(options, Long::toString);
      }
      OptionalLong token = client().locks().tryAcquireDetached(name, options, announceWait());
      if (token.isEmpty()) {
        return notAcquired();
      }
      printAcquired(token.getAsLong(), Long.toString(token.getAsLong()));
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "release",
      description = "Release a lock.",
      footer =
          """

          A process that renews the lock is told first. If it does not respond, this command waits
          until the lock expires.

          Examples:
            token=$(leasefs lock acquire deploy --ttl 5m)
            leasefs lock release deploy --token $token
            leasefs lock acquire deploy && leasefs lock release deploy --yes
          """)
  static final class Release extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = "Name of the lock.")
    private String name = "";

    @Option(
        names = "--token",
        paramLabel = "N",
        description =
            "Exit with 8 unless the lock has this token. Without it, confirmation is required.")
    private @Nullable Long token;

    @Override
    protected int run() {
      LockStatus lock = require(client().locks(), name);
      if (token == null) {
        confirm("release " + name + ", held by " + lock.owner());
      } else if (token != lock.token()) {
        throw new LeaseFsException(
            ErrorCode.FENCED,
            name + " is held by " + lock.owner() + " with token " + lock.token() + ", not " + token,
            "your lock has already ended; nothing was released");
      }
      client().locks().revoke(name, lock.token());
      out().jsonAnswer("name", name, "token", lock.token(), "released", true);
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "ls",
      description = "List held locks and elected leaders.",
      footer = {"", "Examples:", "  leasefs lock ls", "  leasefs lock ls --json"})
  static final class Ls extends BaseCommand {
    @Override
    protected int run() {
      new Table<>(client().locks().list(), LockCommand::json)
          .column("NAME", LockStatus::name)
          .column(">TOKEN", LockStatus::token)
          .column("OWNER", LockStatus::owner)
          .column(">LEFT", lock -> DurationText.approximate(lock.remainingNanos()))
          .column(">WAITERS", LockStatus::waiters)
          .column("VALUE", LockStatus::value)
          .print(out());
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "get",
      description = "Show the holder of a lock; exit with 3 if it is free.",
      footer = {
        "",
        "Examples:",
        "  leasefs lock acquire report && leasefs lock get report",
        "  leasefs lock get report --json"
      })
  static final class Get extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = "Name of the lock.")
    private String name = "";

    @Override
    protected int run() {
      Map<String, Object> lock = json(require(client().locks(), name));
      return done(lock, HumanValues.lines(lock));
    }
  }
}
