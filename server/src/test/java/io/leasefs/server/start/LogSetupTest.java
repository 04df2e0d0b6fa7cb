package io.leasefs.server.start;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.joran.spi.JoranException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Users' text stays text in the built-in log, and in one that an operator has configured. */
class LogSetupTest {
  private static final String NAME = "/a\r\nERROR \u001b[2J\u009b\u2028\u2029\u202e";
  private static final String SHOWN = "/a\\r\\nERROR \\u001b[2J\\u009b\\u2028\\u2029\\u202e";

  private final LoggerContext context = new LoggerContext();
  @TempDir Path folder;

  @BeforeEach
  void prepareContext() {
    context.setMDCAdapter(new LogbackMDCAdapter());
    context.start();
  }

  @ParameterizedTest
  @ValueSource(strings = {"info", "debug"})
  void escapesMessagesThreadsAndExceptionsButKeepsTheLinesOfATrace(String level) throws Exception {
    LogSetup.install(context, LogSetup.rollingFile(context, file()), Level.toLevel(level));

    List<String> lines = logFailure("io.leasefs.Sample");

    assertThat(lines.getFirst()).endsWith(" WARN  Sample [" + SHOWN + "] failed path=" + SHOWN);
    assertThat(lines.subList(1, lines.size()))
        .anyMatch(line -> line.startsWith("\tat io.leasefs."))
        .filteredOn(line -> !line.matches("\t+(at |\\.\\.\\. ).*"))
        .containsExactly(
            "java.lang.IllegalStateException: " + SHOWN,
            "\tSuppressed: java.lang.RuntimeException: " + SHOWN,
            "Caused by: java.io.IOException: " + SHOWN);
  }

  @Test
  void escapesTheShortTracesOfRatis() throws Exception {
    LogSetup.install(context, LogSetup.rollingFile(context, file()), Level.INFO);

    assertThat(logFailure("org.apache.ratis.Sample"))
        .hasSize(2)
        .endsWith("  java.io.IOException: " + SHOWN);
  }

  @Test
  void logsNullMessagesAndCyclicCauses() throws Exception {
    LogSetup.install(context, LogSetup.rollingFile(context, file()), Level.INFO);
    Exception first = new Exception();
    first.initCause(new Exception(NAME, first));

    context.getLogger("sample").warn(null, first);
    context.stop();

    assertThat(file()).content().contains("] null", SHOWN, "CIRCULAR").doesNotContain("\u001b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"%t %m%n", "%thread %message%n%xEx", "%t %msg%n%rEx"})
  void escapesInAnOperatorsPattern(String pattern) throws Exception {
    configure("<encoder><pattern>" + pattern + "</pattern></encoder>");
    PrintableEncoder.wrapLayouts(context);

    assertThat(logFailure("sample"))
        .startsWith(SHOWN + " failed path=" + SHOWN)
        .filteredOn(line -> line.contains("ERROR"))
        .hasSize(4)
        .allMatch(line -> line.endsWith(SHOWN));
  }

  @Test
  void escapesAfterAnOperatorsConfigurationIsReloaded() throws Exception {
    PrintableEncoder.wrapLayouts(context);
    context.reset();
    configure("<encoder><pattern>%m%n%nopex</pattern></encoder>");

    assertThat(logFailure("sample")).containsExactly("failed path=" + SHOWN);
  }

  @Test
  void doesNotEscapeAnOperatorsJsonTwice() throws Exception {
    configure("<encoder class='ch.qos.logback.classic.encoder.JsonEncoder'/>");
    PrintableEncoder.wrapLayouts(context);

    assertThat(logFailure("sample")).singleElement().asString().contains("a\\r\\nERROR ");
  }

  private Path file() {
    return folder.resolve("log");
  }

  private void configure(String encoder) throws JoranException {
    String xml =
        """
        <configuration>
          <appender name="file" class="ch.qos.logback.core.FileAppender"><file>%s</file>%s</appender>
          <appender name="queue" class="ch.qos.logback.classic.AsyncAppender">
            <maxFlushTime>0</maxFlushTime>
            <appender-ref ref="file"/>
          </appender>
          <root level="INFO"><appender-ref ref="queue"/></root>
        </configuration>
        """
            .formatted(file(), encoder);
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    configurator.doConfigure(new ByteArrayInputStream(xml.getBytes(UTF_8)));
  }

  /** Logs one event that has the name in every part, and returns the lines of the file. */
  private List<String> logFailure(String logger) throws InterruptedException, IOException {
    Exception failure = new IllegalStateException(NAME, new IOException(NAME));
    failure.addSuppressed(new RuntimeException(NAME));
    Thread.ofPlatform()
        .name(NAME)
        .start(() -> context.getLogger(logger).warn("failed path={}", NAME, failure))
        .join();
    context.stop();
    return Files.readAllLines(file());
  }
}
