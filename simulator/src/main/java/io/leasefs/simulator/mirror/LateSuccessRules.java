package io.leasefs.simulator.mirror;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Touch;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.ChangeRules;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.simulator.rules.SuccessObserver;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/** Checks that no server sends a site's writers a success after its site lease has ended. */
final class LateSuccessRules implements SuccessObserver {
  static final String LATE = "MIRROR.late";

  private final EventLoop loop;
  private final WriteRules writes;
  private final MirroredDirectory side;

  /**
   * The ordinal at which this side last became a source that asks for a lease. A chunkserver that
   * has been cut off since then knows of none, but the standby has the older chunks.
   */
  private long askedAt;

  private boolean asks;

  LateSuccessRules(EventLoop loop, WriteRules writes, MirroredDirectory side) {
    this.loop = loop;
    this.writes = writes;
    this.side = side;
  }

  void watch(Host writers) {
    side.world().checks().observe((_, _, view) -> follow(view));
    side.world().checks().replies.observe(writers, this);
  }

  @Override
  public void applied(ChunkHandle chunk) {
    check("a write to chunk " + chunk, (view, mirror) -> contains(view, mirror, chunk));
  }

  @Override
  public void synced(ChunkHandle chunk) {
    check(
        "a sync of chunk " + chunk,
        (view, mirror) -> !mirror.role().receives() && contains(view, mirror, chunk));
  }

  /** An open changes no content, and a mkdir also succeeds if the directory exists. */
  @Override
  public void changed(Operation operation, OperationResult.Value value) {
    if (!(operation instanceof Operation.OpenForWrite)) {
      check(
          operation,
          (view, mirror) ->
              touches(operation, value).stream()
                  .filter(touch -> !(touch instanceof Touch.Creates))
                  .anyMatch(touch -> view.mirrors().wasChanged(mirror, touch)));
    }
  }

  private void follow(StateView view) {
    boolean before = asks;
    asks = leased(view).filter(mirror -> !mirror.role().receives()).isPresent();
    if (asks && !before) {
      askedAt = view.lastApplied();
    }
  }

  private void check(Object what, BiPredicate<StateView, MirrorEntry> mirrored) {
    loop.evaluated(LATE);
    if (writes.hasLostLease(side)
        && side.world()
            .read(view -> leased(view).filter(one -> mirrored.test(view, one)).isPresent())
        && !loop.exempts(Exemption.MIRROR_PAUSED, loop.hasBeenStopped())) {
      loop.violated(LATE, side + " has lost its site lease, and acknowledges " + what);
    }
  }

  private Optional<MirrorEntry> leased(StateView view) {
    return view.mirrors().find(side.path()).filter(one -> one.state().settings().maxLagNanos() > 0);
  }

  private boolean contains(StateView view, MirrorEntry mirror, ChunkHandle handle) {
    return handle.value() > askedAt
        && view.chunkOrSpare(handle)
            .filter(chunk -> view.mirrors().contains(mirror, chunk.spec().file()))
            .isPresent();
  }

  private static List<Touch> touches(Operation operation, OperationResult.Value value) {
    if (operation instanceof Operation.WriteFiles write
        && value instanceof OperationResult.FilesWritten written) {
      List<SmallFiles.Change> members = write.batch().members();
      return IntStream.range(0, written.results().size())
          .filter(i -> written.results().get(i).isApplied())
          .mapToObj(members::get)
          .flatMap(member -> Touch.of(member).stream())
          .toList();
    }
    if (operation instanceof Operation.AttachSpare && value instanceof OperationResult.Done) {
      return List.of(); // The reply says that the spare will never be in the file.
    }
    return ChangeRules.touches(operation);
  }
}
