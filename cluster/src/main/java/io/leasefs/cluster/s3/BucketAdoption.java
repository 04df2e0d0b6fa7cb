package io.leasefs.cluster.s3;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.text.Printable;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.access.Adoption;
import io.leasefs.s3.access.SettingSigner;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.Buckets;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What {@code leasefs s3 --adopt} will store in one bucket. */
record BucketAdoption(FileStatus bucket, Map<Setting, StoredSetting> settings) {
  static Adoption rules(List<AccessKey> keys, Optional<String> chosenKey, boolean secure) {
    List<AccessKey> unlimited = keys.stream().filter(key -> key.limits().isEmpty()).toList();
    if (unlimited.isEmpty()) {
      throw invalid("every access key is limited", "only a key without rights can hold settings");
    }
    Optional<AccessKey> chosen =
        unlimited.stream().filter(key -> chosenKey.equals(Optional.of(key.id()))).findFirst();
    if (chosenKey.isPresent() && chosen.isEmpty()) {
      throw invalid(
          "--adopt-as " + chosenKey.get() + ": is not an access key, or is limited",
          "name a key of the gateway that has no list of rights");
    }
    return new Adoption(
        unlimited.stream().map(BucketAdoption::signer).toList(),
        chosen.map(BucketAdoption::signer),
        secure);
  }

  private static SettingSigner signer(AccessKey key) {
    return new SettingSigner(key.id(), key.secret());
  }

  static BucketAdoption plan(LeaseFs fs, String name, Adoption rules) {
    Bucket bucket;
    try {
      bucket = new Bucket(name);
    } catch (S3Exception notABucket) {
      throw invalid("'" + name + "' is not the name of a bucket", "for /data, write data");
    }
    FileStatus directory =
        Buckets.find(fs, bucket)
            .orElseThrow(
                () -> LeaseFsException.at("/" + name, ErrorCode.NOT_FOUND, "no such bucket"));
    if (directory.details().xattrsHidden()) {
      throw LeaseFsException.at("/" + name, ErrorCode.PERMISSION, "its settings may not be read");
    }
    return new BucketAdoption(directory, rules.plan(directory));
  }

  /** One line for each setting, with all that the administrator consents to. */
  List<String> preview() {
    return settings.entrySet().stream()
        .map(entry ->
            "%s: %s, for the key %s: %s"
                .formatted(
                    bucket.path().name(),
                    entry.getKey().description(),
                    entry.getValue().accessKey(bucket),
                    entry.getValue().document().replaceAll("\\s*\\R\\s*", " ")))
        .toList();
  }

  void store(LeaseFs fs) {
    if (!settings.isEmpty() && !Buckets.setIfUnchanged(fs, bucket, settings)) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          bucket.path() + ": its settings have just changed, so none was adopted",
          "run the command again");
    }
  }

  Map<String, Object> json() {
    return Json.object("bucket", bucket.path().name(), "adopted", names());
  }

  String text() {
    return Printable.of(
        bucket.path().name()
            + (settings.isEmpty()
                ? ": nothing to adopt"
                : ": adopted " + String.join(", ", names())));
  }

  private List<String> names() {
    return settings.keySet().stream().map(Setting::description).toList();
  }
}
