package io.leasefs.master.log;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.upgrade.RuleChange;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Draws the changes to one bucket with object lock, which the other operations also reach. */
final class RandomObjectLocks {
  private record Version(FilePath key, FileId file) {}

  private final Random random;
  private final StateView state;
  private final FilePath bucket;
  private final List<Version> seen = new ArrayList<>();

  RandomObjectLocks(Random random, StateView state, FilePath bucket) {
    this.random = random;
    this.state = state;
    this.bucket = bucket;
  }

  boolean isDue() {
    return RuleChange.OBJECT_VERSIONS.appliesAt(state.featureLevel()) && random.nextInt(12) == 0;
  }

  /** {@code other} is any path, and lends its name to the key. */
  SmallFiles.Change next(FilePath other, long wall) {
    if (!state.exists(bucket)) {
      return new PathChange.Mkdir(false, 0755).at(bucket);
    }
    if (!state.stat(bucket).isDirectory()) {
      return new PathChange.Delete(false, true, false).at(bucket);
    }
    if (!state.stat(bucket).versioning().objectLock() || random.nextInt(12) == 0) {
      var defaults = Optional.of(new DefaultRetention(mode(), 2, DefaultRetention.Unit.SECONDS));
      return new PathChange.SetVersioning(
              Optional.of(Versioning.State.ENABLED),
              true,
              Optional.of(defaults.filter(_ -> random.nextBoolean())))
          .at(bucket);
    }
    FilePath key =
        other.isRoot() || other.anchor().isPresent() ? bucket : bucket.child(other.name());
    if (state.exists(key)) {
      seen.add(new Version(key, state.lookUp(key)));
    }
    Optional<VersionId> id = Optional.empty();
    if (!seen.isEmpty() && random.nextBoolean()) {
      Version version = seen.get(random.nextInt(seen.size()));
      key = version.key;
      id = Optional.of(VersionId.of(version.file));
    }
    Optional<Retention> retention =
        Optional.of(new Retention(mode(), Instant.ofEpochMilli(wall + random.nextInt(4_000))))
            .filter(_ -> random.nextInt(4) > 0);
    boolean flag = random.nextBoolean();
    var options = PublishOptions.NONE.withLock(new ObjectLock(retention, wall % 5 == 0), wall);
    var file = new SmallFiles.Create(key, false, 2, 1 << 20, Durability.REPLICATED, 0644);
    return switch (random.nextInt(9)) {
      case 0, 1 -> new SmallFiles.Put(file, Optional.empty(), true, Optional.empty(), options);
      case 2 -> new PathChange.Publish(key, true, options).at(other);
      case 3 -> new PathChange.CreateLink(key).at(other);
      case 4, 5 -> new PathChange.SetRetention(id, retention, wall, flag).at(key);
      case 6 -> new PathChange.SetLegalHold(id, flag).at(key);
      default -> new PathChange.DeleteVersion(id, flag).at(key);
    };
  }

  private RetentionMode mode() {
    return random.nextBoolean() ? RetentionMode.GOVERNANCE : RetentionMode.COMPLIANCE;
  }
}
