package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.MetadataState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the batch of a delegation's holder may do. */
class DelegatedBatchTest {
  private static final FilePath FILE = new FilePath("/d/file");
  private static final PathChange MKDIR = new PathChange.Mkdir(false, 0755);

  private final World world = World.with("cs1", "cs2", "cs3");

  @BeforeEach
  void createDirectory() {
    world.get(world.client.mkdir(world.request(), new FilePath("/d"), false, 0755));
  }

  @Test
  void stepsApplyInOrderUntilOneFails() {
    DelegationHolder holder = holder(1).holding("/d");

    assertThat(holder.flush(holder.mkdir("/d/a"), holder.mkdir("/d/a"), holder.mkdir("/d/b")))
        .containsExactly("OK", "ALREADY_EXISTS", "ALREADY_EXISTS");
    assertThat(world.state.exists(new FilePath("/d/a"))).isTrue();
    assertThat(world.state.exists(new FilePath("/d/b"))).isFalse();
  }

  @Test
  void newInodeHasTheIdOwnerAndTimeThatTheHolderHasShown() {
    DelegationHolder holder = holder(1).holding("/d");
    FileId id = holder.newId();
    long shownMillis = world.now / MILLIS;
    Delegating.Step step = holder.creating(put(Optional.empty()), id, "ann", "staff");
    world.pass(SECOND);

    holder.flush(step);

    FileStatus status = world.state.stat(FILE);
    assertThat(List.of(status.id(), status.owner(), status.group(), status.modifiedMillis()))
        .containsExactly(id, "ann", "staff", shownMillis);
  }

  @Test
  void timeThatIsFarFromTheMastersIsReplaced() {
    DelegationHolder holder = holder(1).holding("/d");

    holder.flush(new Delegating.Step(put(Optional.empty()), 5, Optional.empty()));

    assertThat(world.state.stat(FILE).modifiedMillis()).isEqualTo(world.now / MILLIS);
  }

  @Test
  void idMustBeReservedAndUnused() {
    DelegationHolder holder = holder(1).holding("/d");
    long first = holder.session.firstId().value();
    holder.flush(holder.mkdir("/d/a"));

    for (long id : List.of(first, first - 1, first + Delegating.IDS, holder(2).newId().value())) {
      assertThat(holder.flush(holder.creating(put(Optional.empty()), new FileId(id), "", "")))
          .containsExactly("INVALID_ARGUMENT");
    }
    var other = world.get(world.client.mkdir(world.request(), new FilePath("/e"), false, 0755));
    assertThat(other.id().value()).isGreaterThanOrEqualTo(first + Delegating.IDS);
  }

  @Test
  void reservedIdNamesExactlyOneInode() {
    DelegationHolder holder = holder(1).holding("/d");
    var withParents = new PathChange.Mkdir(true, 0755).at(new FilePath("/d/a/b"));

    assertThat(holder.flush(holder.creating(withParents, holder.newId(), "", "")))
        .containsExactly("INVALID_ARGUMENT");
  }

  @Test
  void rewriteReplacesTheChunkAndKeepsTheId() {
    DelegationHolder holder = holder(1).holding("/d");
    FileId id = holder.newId();
    SmallFiles.Content first = content(holder, 10);
    holder.flush(holder.creating(put(Optional.of(first)), id, "", ""));

    assertThat(holder.flush(rewrite(holder, id, 20))).containsExactly("OK");

    FileStatus status = world.state.stat(FILE);
    assertThat(List.of(status.id(), status.lengthBytes(), status.modifiedMillis()))
        .containsExactly(id, 20L, 7L);
    assertThat(world.state.chunk(first.chunk())).isEmpty();
  }

  @Test
  void rewriteNeedsAFileOfTheSameSessionWithoutAWriter() {
    world.writeSmallFiles(List.of("/d/older"));
    DelegationHolder holder = holder(1).holding("/d");
    FileId id = holder.newId();
    holder.flush(holder.creating(put(Optional.empty()), id, "", ""));
    world.get(world.client.openForWrite(holder.request(), FILE, 0));

    assertThat(holder.flush(rewrite(holder, id, 1))).containsExactly("NOT_EMPTY");
    assertThat(holder.flush(rewrite(holder, world.state.lookUp(new FilePath("/d/older")), 1)))
        .containsExactly("INVALID_ARGUMENT");
    var alone = new Delegating.Rewrite(id, Optional.empty(), 7, false);
    assertThat(world.refusal(world.client.writeFiles(holder.request(), batch(alone))))
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void anotherClientCannotUseTheSession() {
    DelegationHolder holder = holder(1).holding("/d");
    var changes = new Delegating.Changes(holder.id(), List.of(holder.mkdir("/d/a")));

    var result = world.get(world.client.writeFiles(world.request(), batch(changes)));

    assertThat(((SmallFiles.Failed) result.outcomes().getFirst()).code())
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void checkpointKeepsTheSessionAndItsIds() throws IOException {
    DelegationHolder holder = holder(1).holding("/d");
    holder.flush(holder.mkdir("/d/a"));
    var bytes = new ByteArrayOutputStream();
    Checkpoint.write(world.state, bytes);

    MetadataState restarted = Checkpoint.read(new ByteArrayInputStream(bytes.toByteArray()));

    assertThat(restarted.cacheSession(holder.id()).orElseThrow().firstId())
        .contains(holder.session.firstId());
    assertThat(restarted.lookUp(new FilePath("/d/a"))).isEqualTo(holder.session.firstId());
  }

  @Test
  void userObtainsOnlyOwnDirectoriesThatItCanReach() {
    own("/d/mine", "ann", 0755);
    own("/d/read-only", "ann", 0555);
    own("/d/bobs", "bob", 0777);
    own("/d/private", "bob", 0700);
    own("/d/private/mine", "ann", 0755);
    DelegationHolder ann = as("ann", () -> holder(1));

    assertThat(List.of("/d/read-only", "/d/bobs", "/d/private/mine"))
        .noneMatch(path -> as("ann", () -> ann.obtains(path)));
    assertThat(as("ann", () -> ann.obtains("/d/mine"))).isTrue();
  }

  @Test
  void stepsAreCheckedAgainstPermissions() {
    own("/d/mine", "ann", 0755);
    DelegationHolder ann = as("ann", () -> holder(1).holding("/d/mine"));
    var mine = MKDIR.at(new FilePath("/d/mine/a"));
    var outside = MKDIR.at(new FilePath("/d/a"));

    for (Delegating.Step step :
        List.of(
            ann.creating(outside, ann.newId(), "ann", "staff"),
            ann.creating(mine, ann.newId(), "bob", "staff"),
            ann.creating(mine, ann.newId(), "ann", "wheel"))) {
      assertThat(as("ann", () -> ann.flush(step))).containsExactly("PERMISSION");
    }
    assertThat(as("ann", () -> ann.flush(ann.creating(mine, ann.newId(), "ann", "staff"))))
        .containsExactly("OK");
  }

  @Test
  void anotherUserCannotActAsTheHolder() {
    own("/d/mine", "ann", 0777);
    DelegationHolder ann = as("ann", () -> holder(1).holding("/d/mine"));

    assertThatThrownBy(() -> as("bob", () -> ann.send(ann.mkdir("/d/mine/a"))))
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.PERMISSION));
    var _ = as("bob", () -> world.client.openForWrite(ann.request(), new FilePath("/d/mine/f"), 0));
    assertThat(as("ann", ann::recalls)).containsExactly("/d/mine");
  }

  private DelegationHolder holder(long number) {
    return new DelegationHolder(world, number);
  }

  private void own(String text, String owner, int mode) {
    FilePath path = new FilePath(text);
    world.get(world.client.mkdir(world.request(), path, false, mode));
    world.get(world.client.setOwner(world.request(), path, Optional.of(owner), Optional.empty()));
  }

  private static <T> T as(String user, Supplier<T> work) {
    var identity = new Identity(user, Role.USER, List.of("staff"));
    return Caller.callAs(Optional.of(identity), Optional.empty(), work);
  }

  private Delegating.Step rewrite(DelegationHolder holder, FileId file, int length) {
    return holder.step(
        new Delegating.Rewrite(file, Optional.of(content(holder, length)), 7, false));
  }

  private SmallFiles.Content content(DelegationHolder holder, int length) {
    ChunkHandle chunk =
        world
            .get(world.client.reserveChunks(holder.request(), 1, 3, List.of(), Locality.UNKNOWN))
            .firstChunk();
    return new SmallFiles.Content(chunk, length, 5);
  }

  private static SmallFiles.Put put(Optional<SmallFiles.Content> content) {
    var file = new SmallFiles.Create(FILE, false, 3, 0, Durability.REPLICATED, 0644);
    return new SmallFiles.Put(file, content, false, Optional.empty(), PublishOptions.NONE);
  }

  private static SmallFiles.Batch batch(SmallFiles.Change change) {
    return new SmallFiles.Batch(List.of(change), List.of(), false);
  }
}
