package io.leasefs.master.state;

import static io.leasefs.master.state.LockedBucket.change;
import static io.leasefs.master.state.LockedBucket.put;
import static io.leasefs.master.state.StateClient.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.VersionId;
import io.leasefs.master.log.Operation;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A backup lacks the locks that were set after it, so a restore holds whole buckets. */
class HoldsAfterRestoreTest {
  private static final PathChange RELEASE = new PathChange.SetLegalHold(Optional.empty(), false);

  private final LockedBucket bucket = new LockedBucket();

  @BeforeEach
  void restore() {
    ok(
        put(bucket.ann, "/b/old", PublishOptions.NONE),
        put(bucket.ann, "/b/held", PublishOptions.NONE));
    ok(bucket.admin.run(_ -> new Operation.MarkRestored()));
    ok(bucket.admin.run(_ -> new Operation.RaiseGeneration(1, LockedBucket.NOW)));
  }

  @Test
  void restoredFilesStayUntilAnAdministratorReleasesTheBucket() {
    assertThat(purge("/b/old")).isEqualTo("OBJECT_LOCKED");
    assertThat(change(bucket.ann, "/b", RELEASE)).isEqualTo("PERMISSION");
    ok(change(bucket.ann, "/b/old", RELEASE));
    assertThat(purge("/b/old")).isEqualTo("OBJECT_LOCKED");

    ok(change(bucket.ann, "/b/held", new PathChange.SetLegalHold(Optional.empty(), true)));
    ok(change(bucket.admin, "/b", RELEASE));

    ok(purge("/b/old"));
    assertThat(purge("/b/held")).isEqualTo("OBJECT_LOCKED");
  }

  @Test
  void newFilesAreNotHeld() {
    var empty =
        new SmallFiles.Put(
            LockedBucket.newFile("/b/new"),
            Optional.empty(),
            true,
            Optional.empty(),
            PublishOptions.NONE);
    ok(LockedBucket.outcome(bucket.ann, call -> LockedBucket.batch(call, empty)));
    ok(purge("/b/new"));
  }

  private String purge(String path) {
    VersionId id = bucket.admin.stat(path).versionId();
    return change(bucket.admin, path, new PathChange.DeleteVersion(Optional.of(id), false));
  }
}
