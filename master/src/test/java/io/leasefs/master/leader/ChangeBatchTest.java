package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ChangeBatchTest {
  private static final FilePath DIRECTORY = FilePath.parse("/d");
  private static final PathChange MKDIR = new PathChange.Mkdir(false, 0755);

  private final World world = World.with("cs1", "cs2", "cs3");

  @Test
  void limitsOfSingleRequestsApplyInAGroup() {
    var tooMany = new PathChange.SetAttributes(Optional.of(17), Optional.empty(), Optional.empty());
    var batch = batch(new ChangeGroup(List.of(tooMany.at(DIRECTORY))));

    assertThat(world.refusal(world.client.writeFiles(world.request(), batch)))
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void failureKeepsItsReasonAndPathInTheReplyAndInACheckpoint() throws IOException {
    var id = world.request();
    var batch = batch(MKDIR.at(FilePath.parse("/a: b/c")));

    var failed =
        (SmallFiles.Failed) world.get(world.client.writeFiles(id, batch)).outcomes().getFirst();

    assertThat(failed.toException().reason()).isEqualTo(ErrorReason.NO_PARENT);
    assertThat(failed.toException().path()).isEqualTo("/a: b/c");
    var checkpoint = new ByteArrayOutputStream();
    Checkpoint.write(world.state, checkpoint);
    assertThat(Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray())).result(id))
        .isPresent()
        .isEqualTo(world.state.result(id));
  }

  private static SmallFiles.Batch batch(SmallFiles.Change change) {
    return new SmallFiles.Batch(List.of(change), List.of(), false);
  }
}
