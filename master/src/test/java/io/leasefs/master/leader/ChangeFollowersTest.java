package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Following;
import io.leasefs.common.api.Following.Mode;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How requests for changes wait at the leader. */
class ChangeFollowersTest {
  private final World world = World.with("cs1");

  @Test
  void aChangeWakesOnlyTheFollowersOfItsDirectories() {
    mkdir("/busy");
    mkdir("/quiet");
    long alone = readsFor("/busy/1");
    List<CompletableFuture<Following.Page>> quiet = follow("/quiet", 1_000);
    assertThat(readsFor("/busy/2")).isLessThan(alone + 100);

    var busy = follow("/busy", 1).getFirst();
    mkdir("/busy/3");
    world.pass(25 * MILLIS);
    assertThat(text(busy)).containsExactly("CREATED /busy/3");
    assertThat(quiet).noneMatch(CompletableFuture::isDone);
    world.pass(10 * SECOND);
    assertThat(quiet).allSatisfy(reply -> assertThat(text(reply)).isEmpty());
  }

  @Test
  void manyFollowersOfOneDirectoryDoNotDelayTheFollowerOfAnother() {
    mkdir("/a");
    mkdir("/b");
    List<CompletableFuture<Following.Page>> all = new ArrayList<>(follow("/a", 1_000));
    all.addAll(follow("/b", 1));
    List<CompletableFuture<?>> answered = new ArrayList<>();
    for (CompletableFuture<?> reply : all) {
      var _ = reply.thenRun(() -> answered.add(reply));
    }
    var mkdir = PathChange.Mkdir.withoutParents(0755);
    world.outcomes(mkdir.at(new FilePath("/a/x")), mkdir.at(new FilePath("/b/x")));
    world.pass(SECOND);
    assertThat(answered).hasSize(1_001).element(1).isSameAs(all.getLast());
  }

  @Test
  void theRenameOfAnAncestorWakesAFollower() {
    mkdir("/a/d");
    var reply = follow("/a/d", 1).getFirst();
    world.outcomes(new PathChange.Rename(new FilePath("/b"), false).at(new FilePath("/a")));
    world.pass(25 * MILLIS);
    assertThat(text(reply)).containsExactly("DELETED /a/d");
  }

  @Test
  void aRecordThatIsEvictedAtOnceWakesAFollower() {
    mkdir("/d");
    world.get(world.log.append(new Operation.LimitChanges(0)));
    var reply = follow("/d", 1).getFirst();
    mkdir("/d/x");
    world.pass(25 * MILLIS);
    assertThat(text(reply)).containsExactly("RESCAN /d", "RESCAN /d/x");
  }

  @Test
  void theEndOfTheTermFailsTheRequests() {
    var reply = follow("/", 1).getFirst();
    world.log.become(new OperationLog.Role(3, false, false, Optional.empty()));
    assertThat(world.refusal(reply)).isEqualTo(ErrorCode.NOT_LEADER);
  }

  private long readsFor(String created) {
    long before = world.stateReads;
    mkdir(created);
    world.pass(SECOND);
    return world.stateReads - before;
  }

  private void mkdir(String path) {
    assertThat(world.outcomes(new PathChange.Mkdir(true, 0755).at(new FilePath(path))))
        .containsExactly("OK");
  }

  private List<CompletableFuture<Following.Page>> follow(String path, int count) {
    var open = new Following.Query(new FilePath(path), Following.NOW, Mode.OPEN, 0);
    String cursor = world.get(world.client.followChanges(open)).cursor();
    var query = new Following.Query(open.directory(), cursor, Mode.TREE, 10 * SECOND);
    var replies = Stream.generate(() -> world.client.followChanges(query)).limit(count).toList();
    world.pass(SECOND);
    return replies;
  }

  private static List<String> text(CompletableFuture<Following.Page> reply) {
    assertThat(reply).isCompleted();
    return reply.join().changes().stream().map(one -> one.kind() + " " + one.path()).toList();
  }
}
