package io.leasefs.server.start;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RatisWarningLimitTest {
  private static final String APPENDER = "org.apache.ratis.grpc.server.GrpcLogAppender";

  private final RatisWarningLimit limit = new RatisWarningLimit();

  @Test
  void eachClassOfRatisLogsTenWarningsAMinute() {
    assertThat(loggedOfFifty(APPENDER, Level.WARN, 0)).isEqualTo(10);
    assertThat(loggedOfFifty(APPENDER, Level.WARN, 59_999)).isZero();
    assertThat(loggedOfFifty("org.apache.ratis.server.RaftServer", Level.WARN, 59_999))
        .isEqualTo(10);
    assertThat(loggedOfFifty(APPENDER, Level.WARN, 60_000)).isEqualTo(10);
  }

  @Test
  void errorsAndOtherWarningsAreAllLogged() {
    assertThat(loggedOfFifty(APPENDER, Level.ERROR, 0)).isEqualTo(50);
    assertThat(loggedOfFifty("io.leasefs.master.Master", Level.WARN, 0)).isEqualTo(50);
  }

  private long loggedOfFifty(String logger, Level level, long millis) {
    LoggingEvent event = new LoggingEvent();
    event.setLoggerName(logger);
    event.setLevel(level);
    event.setTimeStamp(millis);
    return IntStream.range(0, 50).filter(_ -> limit.decide(event) != FilterReply.DENY).count();
  }
}
