package io.leasefs.server.start;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.LoggerContextVO;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import io.leasefs.common.text.Printable;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.event.KeyValuePair;

/** A view of a log event whose message, thread name and exception messages are escaped. */
record PrintableEvent(ILoggingEvent event) implements ILoggingEvent {
  @Override
  public @Nullable String getFormattedMessage() {
    return escape(event.getFormattedMessage());
  }

  @Override
  public @Nullable String getMessage() {
    return escape(event.getMessage());
  }

  @Override
  public @Nullable String getThreadName() {
    return escape(event.getThreadName());
  }

  @Override
  public @Nullable IThrowableProxy getThrowableProxy() {
    return escape(event.getThrowableProxy());
  }

  @Override
  public Level getLevel() {
    return event.getLevel();
  }

  @Override
  public Object[] getArgumentArray() {
    return event.getArgumentArray();
  }

  @Override
  public String getLoggerName() {
    return event.getLoggerName();
  }

  @Override
  public LoggerContextVO getLoggerContextVO() {
    return event.getLoggerContextVO();
  }

  @Override
  public StackTraceElement[] getCallerData() {
    return event.getCallerData();
  }

  @Override
  public boolean hasCallerData() {
    return event.hasCallerData();
  }

  @Override
  public List<Marker> getMarkerList() {
    return event.getMarkerList();
  }

  @Override
  public Map<String, String> getMDCPropertyMap() {
    return event.getMDCPropertyMap();
  }

  @Override
  @SuppressWarnings("deprecation") // the interface still requires it
  public Map<String, String> getMdc() {
    return event.getMDCPropertyMap();
  }

  @Override
  public long getTimeStamp() {
    return event.getTimeStamp();
  }

  @Override
  public int getNanoseconds() {
    return event.getNanoseconds();
  }

  @Override
  public Instant getInstant() {
    return event.getInstant();
  }

  @Override
  public long getSequenceNumber() {
    return event.getSequenceNumber();
  }

  @Override
  public List<KeyValuePair> getKeyValuePairs() {
    return event.getKeyValuePairs();
  }

  @Override
  public void prepareForDeferredProcessing() {
    event.prepareForDeferredProcessing();
  }

  private static @Nullable String escape(@Nullable String text) {
    return text == null ? null : Printable.of(text);
  }

  private static @Nullable IThrowableProxy escape(@Nullable IThrowableProxy thrown) {
    return thrown == null ? null : new PrintableThrowable(thrown);
  }

  private record PrintableThrowable(IThrowableProxy thrown) implements IThrowableProxy {
    @Override
    public @Nullable String getMessage() {
      return escape(thrown.getMessage());
    }

    @Override
    public @Nullable String getOverridingMessage() {
      return escape(thrown.getOverridingMessage());
    }

    @Override
    public @Nullable IThrowableProxy getCause() {
      return escape(thrown.getCause());
    }

    @Override
    public IThrowableProxy[] getSuppressed() {
      return Arrays.stream(thrown.getSuppressed())
          .map(PrintableThrowable::new)
          .toArray(IThrowableProxy[]::new);
    }

    @Override
    public String getClassName() {
      return thrown.getClassName();
    }

    @Override
    public StackTraceElementProxy[] getStackTraceElementProxyArray() {
      return thrown.getStackTraceElementProxyArray();
    }

    @Override
    public int getCommonFrames() {
      return thrown.getCommonFrames();
    }

    @Override
    public boolean isCyclic() {
      return thrown.isCyclic();
    }
  }
}
