package io.leasefs.master.state.format;

import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.Versioning;

/** Writes and reads the settings of a bucket in a checkpoint. */
public final class VersioningCodec {
  private VersioningCodec() {}

  public static void write(StateSink sink, Versioning versioning) {
    sink.text(versioning.state().name());
    sink.flag(versioning.objectLock());
    sink.optional(
        versioning.defaultRetention(),
        retention -> {
          sink.text(retention.mode().name());
          sink.number(retention.count());
          sink.text(retention.unit().name());
        });
  }

  public static Versioning read(StateSource source) {
    return new Versioning(
        Versioning.State.valueOf(source.text()),
        source.flag(),
        source.optional(() ->
            new DefaultRetention(
                RetentionMode.valueOf(source.text()),
                (int) source.number(),
                DefaultRetention.Unit.valueOf(source.text()))));
  }
}
