package io.leasefs.s3.access;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import io.leasefs.s3.store.StoredSetting.Binding;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Plans how to put in force the settings that a mirror, a restore or a clone has copied to a
 * bucket.
 *
 * <p>In secure mode, a policy, lifecycle rules and notifications lend the permissions of a key.
 * Their signature is renewed only if it proves that this key has set them for a bucket of this
 * name. Otherwise they could be forged, and the administrator must choose the key.
 *
 * @param signers the keys that may change settings; at least one
 * @param chosen the key for the settings whose signature proves nothing here
 */
public record Adoption(
    List<SettingSigner> signers, Optional<SettingSigner> chosen, boolean secure) {

  /** Returns the settings that need a new binding, each with it. */
  public Map<Setting, StoredSetting> plan(FileStatus bucket) {
    Map<Setting, StoredSetting> adopted = new EnumMap<>(Setting.class);
    for (Setting setting : Setting.values()) {
      StoredSetting.ofAnyOrigin(bucket, setting)
          .filter(stored -> !stored.bucketName().isEmpty() && !isInForce(bucket, setting, stored))
          .map(stored -> signer(bucket, setting, stored).bind(bucket, setting, stored))
          .ifPresent(stored -> adopted.put(setting, stored));
    }
    return adopted;
  }

  /** Looks only at the first binding, as a gateway of release 0.6 does. */
  private boolean isInForce(FileStatus bucket, Setting setting, StoredSetting stored) {
    Binding first = stored.bindings().getFirst();
    return lendsPermissions(setting)
        ? first.isFor(bucket) && author(setting, stored, first::equals).isPresent()
        : first.isFor(bucket) || (!setting.actsByItself() && hasSameName(bucket, stored));
  }

  private SettingSigner signer(FileStatus bucket, Setting setting, StoredSetting stored) {
    Optional<SettingSigner> signer =
        author(setting, stored, binding -> binding.isFor(bucket))
            .or(() -> author(setting, stored, _ -> hasSameName(bucket, stored)))
            .or(() -> chosen);
    if (signer.isEmpty() && lendsPermissions(setting)) {
      throw invalid(
          "%s: no key here has signed its %s setting for a bucket of this name"
              .formatted(bucket.path(), setting.description()),
          "add --adopt-as KEY without --yes, and read what would act with that key's permissions");
    }
    return signer.orElse(signers.getFirst());
  }

  private Optional<SettingSigner> author(
      Setting setting, StoredSetting stored, Predicate<Binding> counts) {
    return stored.bindings().stream()
        .filter(counts)
        .flatMap(binding -> signers.stream().filter(it -> it.hasSigned(setting, stored, binding)))
        .findFirst();
  }

  private boolean lendsPermissions(Setting setting) {
    return secure && (setting == Setting.POLICY || setting.actsByItself());
  }

  private static boolean hasSameName(FileStatus bucket, StoredSetting stored) {
    return stored.bucketName().equals(bucket.path().name());
  }
}
