package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.util.FileSize;
import io.leasefs.common.text.Printable;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Configures logging without a configuration file. Logback discovers this configurator, which logs
 * warnings to stderr for commands; a server then calls {@link #forServer}. A file given by {@code
 * -Dlogback.configurationFile}, or logback-test.xml, takes precedence over both. In each case
 * {@link PrintableEncoder} escapes users' text, so code that logs a name need not.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_LOW_PRIORITY)
public final class LogSetup extends ContextAwareBase implements Configurator {
  private static final String PATTERN =
      "%d{\"yyyy-MM-dd'T'HH:mm:ss.SSS'Z'\",UTC} %-5level %logger{0} [%thread] %msg%n%ex";

  /** Libraries whose INFO messages are of no use to an operator. */
  private static final List<String> VERBOSE_LOGGERS =
      List.of("org.apache.ratis", "io.netty", "io.grpc");

  /** Its INFO messages are of no use either, and its DEBUG messages show cookies and bodies. */
  private static final String JETTY_LOGGER = "org.eclipse.jetty";

  /** Logs a stack trace for each failed DNS lookup. The master reports the peer once instead. */
  private static final String RAFT_CHANNEL_LOGGER =
      "org.apache.ratis.thirdparty.io.grpc.internal.ManagedChannelImpl";

  /** For logback's ServiceLoader. */
  public LogSetup() {}

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (isConfigured()) {
      return ExecutionStatus.NEUTRAL;
    }
    install(context, console(context), Level.WARN);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /**
   * Escapes what would bypass the built-in layout: gRPC's java.util.logging output, uncaught
   * exceptions, and the layouts of an operator's configuration. This changes the whole JVM, so it
   * is for LeaseFS's own long-running processes, not for programs that embed a server.
   */
  public static void forProcess() {
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    Thread.setDefaultUncaughtExceptionHandler(LogSetup::printUncaught);
    if (isConfigured() && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      PrintableEncoder.wrapLayouts(context);
    }
  }

  /**
   * Calls {@link #forProcess}, and logs one line per event to stderr or to a rotated file (10 files
   * of 10 MiB).
   *
   * @param level error, warn, info, debug or trace
   */
  public static void forServer(String level, Optional<Path> file) {
    forProcess();
    if (isConfigured()) {
      return;
    }
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    Level wanted = Level.toLevel(level.toUpperCase(Locale.ROOT));
    OutputStreamAppender<ILoggingEvent> appender =
        file.map(path -> rollingFile(context, path)).orElseGet(() -> console(context));
    install(context, appender, wanted);
    if (file.isPresent() && !appender.isStarted()) {
      throw invalid(
          file.get() + ": the log file cannot be opened",
          "give --log-file a writable file, or omit it to log to standard error");
    }
    context.getLogger(JETTY_LOGGER).setLevel(wanted == Level.ERROR ? Level.ERROR : Level.WARN);
    if (wanted == Level.INFO) {
      VERBOSE_LOGGERS.forEach(name -> context.getLogger(name).setLevel(Level.WARN));
      context.getLogger(RAFT_CHANNEL_LOGGER).setLevel(Level.ERROR);
    }
  }

  /** Does not use the logger, which short commands turn off. */
  private static void printUncaught(Thread thread, Throwable thrown) {
    String name = Printable.of(thread.getName());
    System.err.print("Exception in thread \"" + name + "\" " + Printable.stackTrace(thrown));
  }

  /** Whether the user has supplied a logback configuration file. */
  private static boolean isConfigured() {
    return System.getProperty("logback.configurationFile") != null
        || LogSetup.class.getResource("/logback-test.xml") != null
        || LogSetup.class.getResource("/logback.xml") != null;
  }

  static void install(
      LoggerContext context, OutputStreamAppender<ILoggingEvent> appender, Level level) {
    PatternLayout layout = new PatternLayout();
    layout.setContext(context);
    if (level.isGreaterOrEqual(Level.INFO)) {
      layout.getInstanceConverterMap().put("ex", ShortRatisTraces::new);
      appender.addFilter(new RatisWarningLimit());
    }
    layout.setPattern(PATTERN);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout);
    encoder.start();
    appender.setEncoder(new PrintableEncoder(encoder));
    appender.start();
    Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.setLevel(level);
    root.addAppender(appender);
  }

  /**
   * Prints only the root cause for Ratis, which logs a failure at every level it propagates
   * through.
   */
  private static final class ShortRatisTraces extends ThrowableProxyConverter {
    @Override
    public String convert(ILoggingEvent event) {
      IThrowableProxy root = event.getThrowableProxy();
      if (root == null || !event.getLoggerName().startsWith("org.apache.ratis")) {
        return super.convert(event);
      }
      while (root.getCause() != null) {
        root = root.getCause();
      }
      String message = root.getMessage() == null ? "" : ": " + root.getMessage();
      return "  " + root.getClassName() + message + System.lineSeparator();
    }
  }

  private static OutputStreamAppender<ILoggingEvent> console(LoggerContext context) {
    ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
    console.setContext(context);
    console.setName("stderr");
    console.setTarget("System.err");
    return console;
  }

  static OutputStreamAppender<ILoggingEvent> rollingFile(LoggerContext context, Path path) {
    RollingFileAppender<ILoggingEvent> file = new RollingFileAppender<>();
    file.setContext(context);
    file.setName("file");
    file.setFile(path.toString());
    FixedWindowRollingPolicy window = new FixedWindowRollingPolicy();
    window.setContext(context);
    window.setParent(file);
    window.setFileNamePattern(path + ".%i");
    window.setMinIndex(1);
    window.setMaxIndex(9);
    window.start();
    SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
    size.setContext(context);
    size.setMaxFileSize(FileSize.valueOf("10MB"));
    size.start();
    file.setRollingPolicy(window);
    file.setTriggeringPolicy(size);
    return file;
  }
}
