package io.leasefs.cli.mirror;

import com.google.common.collect.Maps;
import io.leasefs.cli.mirror.SwitchReport.Kind;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.AccessKeys;
import io.leasefs.s3.access.KeyLimits;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Compares the keys files of two sites' S3 gateways. No message shows a secret. */
final class AccessKeySurvey {
  private AccessKeySurvey() {}

  static void compare(Path source, Path standby, SwitchReport report) {
    Map<String, AccessKey> copies =
        Maps.uniqueIndex(AccessKeys.fromCopiedFile(standby), AccessKey::id);
    for (AccessKey key : AccessKeys.fromCopiedFile(source)) {
      AccessKey copy = copies.get(key.id());
      if (copy == null) {
        report.differs(Kind.S3_KEY, key.id(), "this S3 key is missing in " + standby);
      } else if (!copy.secret().equals(key.secret())) {
        report.differs(Kind.S3_KEY, key.id(), "this S3 key has another secret in " + standby);
      } else if (!Rights.of(copy).equals(Rights.of(key))) {
        report.differs(Kind.S3_KEY, key.id(), "this S3 key has other rights in " + standby);
      }
    }
  }

  /** The limits of a key, in any order. */
  private record Rights(Set<KeyLimits.Scope> scopes, boolean followsPolicies) {
    static Optional<Rights> of(AccessKey key) {
      return key.limits().map(it -> new Rights(Set.copyOf(it.scopes()), it.followsPolicies()));
    }
  }
}
