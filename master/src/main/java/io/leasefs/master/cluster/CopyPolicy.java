package io.leasefs.master.cluster;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides how fast copies may run. An operator's rate is not logged: chunkservers repeat it in
 * their heartbeats, and a new leader adopts the newest. Control loop only.
 */
public final class CopyPolicy {
  private final ServerRegistry servers;
  private final long configuredBytesPerSecond;
  private Copies.Rate rate;

  public CopyPolicy(ServerRegistry servers, Copies.Rate configured) {
    this.servers = servers;
    this.configuredBytesPerSecond = configured.bytesPerSecond();
    this.rate = configured;
  }

  public Copies.Rate rate() {
    return rate;
  }

  /** Empty returns to the setting. */
  public Copies.Rate setRate(Optional<Long> bytesPerSecond, long term) {
    rate =
        new Copies.Rate(
            bytesPerSecond.orElse(configuredBytesPerSecond),
            bytesPerSecond.isPresent(),
            Math.max(term, rate.term()),
            rate.number() + 1);
    return rate;
  }

  /** Adopts a change that was made under an earlier leader. */
  public void reported(Copies.Rate known) {
    if (known.isNewerThan(rate)) {
      rate =
          known.overridden()
              ? known
              : new Copies.Rate(
                  configuredBytesPerSecond, /* overridden= */ false, known.term(), known.number());
    }
  }

  /** Lowers the priority of a copy if its target or one of its sources has clients. */
  public CopyCommand inBackground(CopyCommand command) {
    List<ServerId> involved =
        new ArrayList<>(List.of(command.learner().server(), command.source().server()));
    command
        .rebuild()
        .ifPresent(rebuild -> rebuild.from().sources().forEach(one -> involved.add(one.server())));
    return involved.stream().anyMatch(servers::servesClients)
        ? command.withPriority(Copies.Priority.LOW)
        : command;
  }
}
