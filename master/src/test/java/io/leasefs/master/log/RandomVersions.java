package io.leasefs.master.log;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Versioning;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Draws the changes to one bucket whose versioning is enabled and suspended in turn. */
final class RandomVersions {
  private static final FilePath BUCKET = new FilePath("/versioned");

  private final Random random;
  private final StateView state;

  RandomVersions(Random random, StateView state) {
    this.random = random;
    this.state = state;
  }

  boolean isDue() {
    return RuleChange.OBJECT_VERSIONS.appliesAt(state.featureLevel()) && random.nextInt(16) == 0;
  }

  /** {@code other} is any path, which may be outside the bucket. */
  SmallFiles.Change next(FilePath other) {
    if (!state.exists(BUCKET) || !state.stat(BUCKET).isDirectory()) {
      return new PathChange.Mkdir(false, 0777).at(BUCKET);
    }
    FilePath key = key();
    var file = new SmallFiles.Create(key, true, 2, 1 << 20, Durability.REPLICATED, 0666);
    boolean flag = random.nextBoolean();
    return switch (random.nextInt(16)) {
      case 0, 1 -> {
        var next = flag ? Versioning.State.ENABLED : Versioning.State.SUSPENDED;
        yield new PathChange.SetVersioning(Optional.of(next), false, Optional.empty()).at(BUCKET);
      }
      case 2, 3, 4, 5 ->
          new SmallFiles.Put(file, Optional.empty(), true, Optional.empty(), PublishOptions.NONE);
      case 6 -> new PathChange.Delete(true, flag, false).at(key);
      case 7, 8 -> new PathChange.Rename(key, true).at(flag ? key() : other);
      case 9 -> new PathChange.Exchange(key()).at(key);
      case 10 -> new PathChange.CreateLink(flag ? key() : other).at(key);
      case 11 -> new PathChange.DeleteVersion(Optional.empty(), false).at(key);
      case 12 ->
          new ChangeGroup(
              List.of(
                  new SmallFiles.Create(key, false, 2, 1 << 20, Durability.REPLICATED, 0666),
                  new PathChange.RequireUnused().at(key())));
      default -> deleteAny(key, flag);
    };
  }

  private SmallFiles.Change deleteAny(FilePath otherwise, boolean onlyIfOld) {
    var query = KeyVersions.Query.list(BUCKET, "", "", "", Optional.empty(), KeyVersions.MAX_PAGE);
    List<ObjectVersion> all = state.keyVersions(query, Optional.empty()).versions();
    if (all.isEmpty()) {
      return new PathChange.Delete(false, true, true).at(otherwise);
    }
    ObjectVersion one = all.get(random.nextInt(all.size()));
    var age =
        Optional.of(new PathChange.DeleteVersion.Age(one.replacedMillis(), all.size() % 2))
            .filter(_ -> onlyIfOld && !one.marker());
    return new PathChange.DeleteVersion(Optional.of(one.id()), false, onlyIfOld, age)
        .at(one.status().path());
  }

  private FilePath key() {
    FilePath key = BUCKET.child("k" + random.nextInt(3));
    return random.nextInt(3) == 0 ? key.child("k" + random.nextInt(2)) : key;
  }
}
