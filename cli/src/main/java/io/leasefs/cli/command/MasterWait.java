package io.leasefs.cli.command;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.Patience;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Prints one notice after a second without an answer from a leading master, and fails at once if
 * none of the masters' host names can be resolved. Thread-safe.
 */
final class MasterWait implements Patience {
  private static final Pattern CAPITALIZED = Pattern.compile("^[A-Z](?=[a-z])");
  private static final long SILENCE_NANOS = 1_000_000_000L;

  private final Set<ServerAddress> unknown = new HashSet<>();
  private final List<ServerAddress> masters;
  private final @Nullable String hint;
  private final Consumer<String> note;
  private boolean told;
  private boolean toldOfDelegation;
  private boolean answered;

  /**
   * @param hint the advice to give if no host name can be resolved; null for the default
   */
  MasterWait(List<ServerAddress> masters, @Nullable String hint, Consumer<String> note) {
    this.masters = List.copyOf(masters);
    this.hint = hint;
    this.note = note;
  }

  @Override
  public synchronized Optional<LeaseFsException> after(
      ServerAddress asked, LeaseFsException failure, long waitedNanos, long leftNanos) {
    if (failure.reason() == ErrorReason.WAITING_FOR_DELEGATION) {
      if (!toldOfDelegation) {
        toldOfDelegation = true;
        note.accept("leasefs: " + failure.getMessage());
      }
      return Optional.empty();
    }
    if (isUnknownHost(failure)) {
      unknown.add(asked);
      if (unknown.containsAll(masters)) {
        return Optional.of(
            new LeaseFsException(
                ErrorCode.UNREACHABLE,
                asked + ": there is no host named '" + asked.host() + "'",
                hint == null ? "check the name of the master" : hint,
                failure));
      }
    }
    answered |= failure.code() == ErrorCode.NOT_LEADER;
    boolean noQuorum = MasterRouter.isNoQuorum(failure);
    boolean silent =
        !answered
            && (failure.code() == ErrorCode.UNREACHABLE || failure.code() == ErrorCode.TIMED_OUT);
    if ((noQuorum || silent)
        && !told
        && waitedNanos >= SILENCE_NANOS
        && leftNanos >= SILENCE_NANOS) {
      told = true;
      String problem =
          noQuorum
              ? failure.getMessage()
              : "no answer from " + asked + " yet (" + why(asked, failure) + ")";
      note.accept(
          "leasefs: " + problem + "; trying for " + DurationText.approximate(leftNanos) + " more");
    }
    return Optional.empty();
  }

  private static boolean isUnknownHost(Throwable failure) {
    return Throwables.getCausalChain(failure).stream()
        .anyMatch(UnknownHostException.class::isInstance);
  }

  private static String why(ServerAddress asked, LeaseFsException failure) {
    String text = String.valueOf(failure.getMessage()).replace("cannot reach " + asked + ": ", "");
    int end = text.indexOf(": /");
    String reason = end > 0 ? text.substring(0, end) : text;
    return reason.isEmpty()
        ? "silence"
        : CAPITALIZED.matcher(reason).replaceFirst(first -> Ascii.toLowerCase(first.group()));
  }
}
