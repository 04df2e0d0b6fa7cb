package io.leasefs.client.blocking;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.PublishOptions;
import java.util.function.Supplier;

/** Refuses the requests that an older master would ignore in part. */
public final class MasterSupport {
  private MasterSupport() {}

  /** Fails for a master that would ignore the options. */
  public static void requireSupport(PublishOptions options, Supplier<MasterApi.Greeting> master) {
    if (!options.isNone()) {
      requireFileDetails(master.get());
    }
    if (!options.lock().isNone()) {
      master.get().featureLevel().require(Feature.OBJECT_VERSIONS);
    }
  }

  public static void requireFileDetails(MasterApi.Greeting master) {
    if (!master.fileDetails()) {
      throw unsupported("extended attributes, symbolic links, holds or conditions");
    }
  }

  public static LeaseFsException unsupported(String features) {
    return new LeaseFsException(
            ErrorCode.INVALID_ARGUMENT,
            ErrorReason.UNSUPPORTED,
            "a master does not support " + features)
        .hinting("upgrade and start all masters");
  }
}
