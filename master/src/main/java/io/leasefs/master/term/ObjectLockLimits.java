package io.leasefs.master.term;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Splitter;
import io.leasefs.common.model.AccountNames;
import io.leasefs.common.security.Identity;
import java.time.Duration;
import java.util.List;

/**
 * Who may use object lock, and for how long. Locked versions hold their space and memory, and
 * nobody can end a COMPLIANCE retention.
 *
 * @param users the users, and the groups with {@code @} before them, who may lock
 * @param maxCompliance the longest COMPLIANCE retention that a request may set
 */
public record ObjectLockLimits(List<String> users, Duration maxCompliance) {
  public static final ObjectLockLimits DEFAULT =
      new ObjectLockLimits(List.of(), Duration.ofDays(90));

  /** Administrators always may. */
  public boolean allows(Identity caller) {
    return caller.isSuperuser()
        || users.contains(caller.name())
        || caller.groups().stream().anyMatch(group -> users.contains("@" + group));
  }

  /** Reads a setting, or throws IllegalArgumentException. */
  public static List<String> parseUsers(String text) {
    List<String> users = Splitter.on(',').trimResults().omitEmptyStrings().splitToList(text);
    for (String user : users) {
      checkArgument(
          AccountNames.isValid(user.startsWith("@") ? user.substring(1) : user),
          "'%s' is not a user or @group",
          user);
    }
    return users;
  }
}
