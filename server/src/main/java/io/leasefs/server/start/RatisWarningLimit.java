package io.leasefs.server.start;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.concurrent.TimeUnit;

/**
 * Lets each class of Ratis log only a few warnings per minute. While a follower is down or frozen,
 * the leader would otherwise log several each second, and rotation would soon delete all other
 * lines.
 */
final class RatisWarningLimit extends Filter<ILoggingEvent> {
  private static final int PER_MINUTE = 10;

  private final Multiset<String> loggers = HashMultiset.create();
  private long minute;

  @Override
  public synchronized FilterReply decide(ILoggingEvent event) {
    if (!event.getLevel().equals(Level.WARN)
        || !event.getLoggerName().startsWith("org.apache.ratis")) {
      return FilterReply.NEUTRAL;
    }
    long now = TimeUnit.MILLISECONDS.toMinutes(event.getTimeStamp());
    if (now != minute) {
      minute = now;
      loggers.clear();
    }
    int earlier = loggers.add(event.getLoggerName(), 1);
    return earlier < PER_MINUTE ? FilterReply.NEUTRAL : FilterReply.DENY;
  }
}
