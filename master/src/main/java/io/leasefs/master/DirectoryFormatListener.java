package io.leasefs.master;

import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.server.start.DataDirectory;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the format of the master's directory with the feature level, so that an older release
 * refuses it at once instead of at an unknown entry. It delays the log by one small write per
 * level.
 */
record DirectoryFormatListener(ReplicatedState state, DataDirectory directory)
    implements ReplicatedState.ApplyListener {
  private static final Logger logger = LoggerFactory.getLogger(DirectoryFormatListener.class);

  @Override
  public void applied(long ordinal, long term, Operation operation, OperationResult result) {
    if (operation instanceof Operation.RaiseFeatureLevel
        || operation instanceof Operation.FoundCluster) {
      raiseFormat();
    }
  }

  @Override
  public void replaced() {
    raiseFormat();
  }

  private void raiseFormat() {
    try {
      directory.raiseFormat(state.read(StateView::featureLevel));
    } catch (IOException e) {
      logger.warn("directory format not raised until the next start reason=\"{}\"", e.toString());
    }
  }
}
