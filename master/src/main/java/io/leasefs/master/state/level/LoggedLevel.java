package io.leasefs.master.state.level;

import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.master.state.upgrade.RuleChange;

/**
 * The feature level of the state. Logged entries keep their meaning, so a changed rule applies only
 * from its level on.
 */
public final class LoggedLevel {
  private FeatureLevel level = FeatureLevel.INITIAL;

  public FeatureLevel get() {
    return level;
  }

  public boolean has(Feature feature) {
    return level.has(feature);
  }

  public boolean has(RuleChange change) {
    return change.appliesAt(level);
  }

  public void require(RuleChange change) {
    change.requireAt(level);
  }

  /** A master must stop at a level that it does not know, because it would diverge. */
  public void set(FeatureLevel newLevel) {
    if (FeatureLevel.NEWEST.isBelow(newLevel)) {
      throw new IllegalStateException(
          "feature level " + newLevel + " needs a newer version of LeaseFS");
    }
    level = newLevel;
  }
}
