package io.leasefs.master.log;

import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorApi.Transition;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.mirror.MirrorEntry;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Draws the operations on mirrors. Mirrors soon end, so that they refuse few other operations. */
final class RandomMirrors {
  private final Random random;
  private final StateView state;

  RandomMirrors(Random random, StateView state) {
    this.random = random;
    this.state = state;
  }

  boolean isDue() {
    return random.nextInt(state.mirrors().all().isEmpty() ? 60 : 2) == 0;
  }

  Operation next(Operation.ClientCall call, FilePath snapshot, long wall) {
    Optional<MirrorEntry> mirror = state.mirrors().all().stream().findFirst();
    FilePath directory = mirror.map(MirrorEntry::directory).orElse(snapshot.parent().parent());
    if (random.nextInt(6) == 0) {
      return random.nextBoolean()
          ? new Operation.DrainMirror(directory)
          : new Operation.ExpireSiteLease(
              3, directory, mirror.map(one -> one.lease().ordinal()).orElse(1L));
    }
    long epoch = mirror.map(MirrorEntry::epoch).orElse(1L);
    long token = mirror.map(one -> one.admission().token()).orElse(1L);
    String name = snapshot.name().length() == 1 ? snapshot.name() : "a";
    MirrorStep step =
        mirror.isEmpty() && random.nextBoolean()
            ? pair()
            : step(new Round(wall, name, wall + 1), epoch);
    return new Operation.ChangeMirror(call, new Transition(directory, epoch, token, step), wall);
  }

  private MirrorStep pair() {
    Role role = random.nextBoolean() ? Role.SOURCE : Role.STANDBY;
    return new MirrorStep.Pair(
        "pair", role, new Peer("dr", new FilePath("/b")), new Settings(5, 70));
  }

  private MirrorStep step(Round round, long epoch) {
    Progress progress = new Progress("copying", List.of("b"));
    List<Ticket> tickets = List.of(new Ticket(1 + random.nextInt(3), -round.number()));
    return switch (random.nextInt(13)) {
      case 0 -> new MirrorStep.Admit(new Settings(5, 60));
      case 1 -> new MirrorStep.Save(progress, round.number() % 2 == 0);
      case 2 -> new MirrorStep.Restrict(60, tickets);
      case 3 -> new MirrorStep.Complete(round, progress, 60);
      case 4 -> new MirrorStep.Grant(round, progress, 60, tickets, 2);
      case 5 -> new MirrorStep.Freeze();
      case 6 -> new MirrorStep.Thaw();
      case 7 -> new MirrorStep.Demote(epoch + 1, Optional.of(round), progress);
      case 8 -> new MirrorStep.TakeOver(progress);
      case 9 -> new MirrorStep.BeginPromotion(true);
      case 10 -> new MirrorStep.Promote(round, progress);
      case 11 -> new MirrorStep.SetGaps(List.of("a/b", round.snapshot()));
      default -> new MirrorStep.End();
    };
  }
}
