package io.leasefs.cli.mirror;

import io.leasefs.cli.mirror.SwitchReport.Kind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.text.Printable;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the settings of S3 buckets that are in force at the source, but not at the standby until
 * {@code leasefs s3 --adopt} has run there.
 *
 * <p>A mirror copies a setting with its bucket. The copy is another directory than the one for
 * which the setting was made, and may have another name. See {@link StoredSetting}.
 */
record BucketSurvey(SwitchSide source, SwitchSide standby, SwitchReport report) {
  void run() {
    FilePath mirrored = source.directory();
    if (mirrored.isRoot()) {
      source.fs().entries(mirrored.text()).forEach(this::check);
    } else if (isBucket(mirrored)) {
      check(source.fs().stat(mirrored.text()));
    }
  }

  private void check(FileStatus bucket) {
    Map<Setting, StoredSetting> settings = settingsOf(bucket);
    if (settings.isEmpty() || !bucket.isDirectory() || !isBucket(bucket.path())) {
      return;
    }
    FilePath copyPath = standby.counterpart(source, bucket.path());
    if (!isBucket(copyPath)) {
      reportFinding(copyPath, "is no bucket, because it is not at the top level");
      return;
    }
    BucketAtSite original = new BucketAtSite(source, bucket.path(), Optional.of(bucket));
    BucketAtSite copy = new BucketAtSite(standby, copyPath, standby.fs().find(copyPath.text()));
    List<String> toAdopt = new ArrayList<>();
    settings.forEach((setting, stored) -> {
      if (original.hasInForce(setting, stored) && !copy.hasInForce(setting, stored)) {
        toAdopt.add(setting.description());
      }
    });
    if (!toAdopt.isEmpty()) {
      reportFinding(
          copyPath,
          "to put its S3 settings (%s) in force, run 'leasefs s3 --adopt %s' with the keys of its gateway once it is the source"
              .formatted(String.join(", ", toAdopt), Printable.shellWord(copyPath.name())));
    }
  }

  private void reportFinding(FilePath copyPath, String text) {
    report.differs(Kind.BUCKET_SETTINGS, standby.label(copyPath), text);
  }

  private static Map<Setting, StoredSetting> settingsOf(FileStatus bucket) {
    Map<Setting, StoredSetting> settings = new EnumMap<>(Setting.class);
    for (Setting setting : Setting.values()) {
      StoredSetting.ofAnyOrigin(bucket, setting).ifPresent(stored -> settings.put(setting, stored));
    }
    return settings;
  }

  private static boolean isBucket(FilePath path) {
    return path.names().size() == 1 && !path.name().startsWith(".");
  }

  /**
   * A bucket or its copy.
   *
   * @param directory empty if the mirror has not created it yet
   */
  private record BucketAtSite(SwitchSide site, FilePath path, Optional<FileStatus> directory) {
    boolean hasInForce(Setting setting, StoredSetting stored) {
      boolean madeForThisDirectory =
          directory.isPresent()
              && stored.bindings().stream().anyMatch(it -> it.isFor(directory.get()));
      boolean madeForThisName = stored.bucketName().equals(path.name());
      return madeForThisDirectory || (madeForThisName && !needsConsent(setting));
    }

    /** Lifecycle rules delete objects, and in secure mode a policy lends a key's permissions. */
    private boolean needsConsent(Setting setting) {
      return setting.actsByItself()
          || (setting == Setting.POLICY && site.credentials().isPresent());
    }
  }
}
