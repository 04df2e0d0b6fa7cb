package io.leasefs.master;

import io.leasefs.master.log.Effects;
import io.leasefs.master.state.StateView;
import io.leasefs.server.start.DataDirectory;
import java.io.IOException;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the format of the master's directory with the feature level, so that an older release
 * refuses it at once instead of at an unknown entry. It delays the log by one small write per
 * level.
 */
record DirectoryFormatListener(DataDirectory directory) implements BiConsumer<StateView, Effects> {
  private static final Logger logger = LoggerFactory.getLogger(DirectoryFormatListener.class);

  @Override
  public void accept(StateView state, Effects effects) {
    if (!effects.has(Effects.Table.FEATURE_LEVEL)) {
      return;
    }
    try {
      directory.raiseFormat(state.featureLevel());
    } catch (IOException e) {
      logger.warn("directory format not raised until the next start reason=\"{}\"", e.toString());
    }
  }
}
