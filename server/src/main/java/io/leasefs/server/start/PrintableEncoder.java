package io.leasefs.server.start;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.AppenderAttachable;

/**
 * Escapes the text of each event before a layout formats it, so that no name can forge a log line.
 * The layout's own line breaks, such as those of a stack trace, stay as they are.
 */
final class PrintableEncoder extends EncoderBase<ILoggingEvent> {
  private final Encoder<ILoggingEvent> layout;

  PrintableEncoder(Encoder<ILoggingEvent> layout) {
    this.layout = layout;
    start();
  }

  /**
   * Wraps each layout of an operator's configuration, now and whenever logback reloads it. Other
   * encoders, such as the one for JSON, have their own escaping.
   */
  static void wrapLayouts(LoggerContext context) {
    context.addConfigurationEventListener(
        _ -> context.getLoggerList().forEach(PrintableEncoder::wrapAppenders));
    context.getLoggerList().forEach(PrintableEncoder::wrapAppenders);
  }

  @Override
  public byte[] headerBytes() {
    return layout.headerBytes();
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    return layout.encode(PrintableEvent.of(event));
  }

  @Override
  public byte[] footerBytes() {
    return layout.footerBytes();
  }

  @SuppressWarnings("unchecked") // an appender passes on the type of event that it takes
  private static void wrapAppenders(AppenderAttachable<ILoggingEvent> parent) {
    for (var appenders = parent.iteratorForAppenders(); appenders.hasNext(); ) {
      var appender = appenders.next();
      if (appender instanceof AppenderAttachable<?> forwarding) {
        wrapAppenders((AppenderAttachable<ILoggingEvent>) forwarding);
      } else if (appender instanceof OutputStreamAppender<ILoggingEvent> stream
          && stream.getEncoder() instanceof LayoutWrappingEncoder<ILoggingEvent> layout) {
        stream.setEncoder(new PrintableEncoder(layout));
      }
    }
  }
}
