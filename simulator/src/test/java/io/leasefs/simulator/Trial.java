package io.leasefs.simulator;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Preconditions.checkState;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import com.google.common.base.Throwables;
import io.leasefs.simulator.liveness.LivenessRun;
import io.leasefs.simulator.storm.StormRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** One run that may notice a planted bug: a seed of the simulator, or a test. */
sealed interface Trial {
  /** Runs on the given classes, and returns the rule or assertion that failed. */
  Optional<String> failure(ClassLoader classes) throws ReflectiveOperationException;

  /** The kinds of simulated runs. */
  enum Mode {
    STORM(StormRun.class, 10),
    ORDINARY(Simulation.class, 1),
    LIVENESS(LivenessRun.class, 1),
    MIRROR(MirrorRun.class, 1);

    private final Class<?> entryPoint;

    /** How many seeds cost about as much as an ordinary one. */
    final int seedsPerTurn;

    Mode(Class<?> entryPoint, int seedsPerTurn) {
      this.entryPoint = entryPoint;
      this.seedsPerTurn = seedsPerTurn;
    }
  }

  /** A simulated run. An ordinary one leaves out the workloads named in {@code omitted}. */
  record Seed(Mode mode, long seed, Set<String> omitted) implements Trial {
    @Override
    public Optional<String> failure(ClassLoader classes) throws ReflectiveOperationException {
      return ((Optional<?>) outcome(classes, "violation")).map(Object::toString);
    }

    /** Runs the seed, and returns one component of its {@link Outcome}. */
    Object outcome(ClassLoader classes, String component) throws ReflectiveOperationException {
      Class<?> type = classes.loadClass(mode.entryPoint.getName());
      Object outcome =
          mode == Mode.ORDINARY
              ? type.getMethod("runWithout", long.class, Set.class).invoke(null, seed, omitted)
              : type.getMethod("run", long.class).invoke(null, seed);
      return outcome.getClass().getMethod(component).invoke(outcome);
    }

    @Override
    public String toString() {
      return mode.name().toLowerCase(Locale.ROOT) + " seed " + seed;
    }
  }

  /** A JUnit test of the simulator or of a module that it runs; {@code type} is a full name. */
  record Scenario(String type, String method) implements Trial {
    static Scenario parse(String text) {
      String[] parts = text.split("#", -1);
      checkArgument(parts.length == 2, "scenario '%s' is not PACKAGE.CLASS#METHOD", text);
      return new Scenario(parts[0], parts[1]);
    }

    /** Reads the source, so the tests of the other modules need not be compiled. */
    boolean exists() {
      Path file =
          PlantedBug.project()
              .resolve(PlantedBugClasses.moduleOf(type))
              .resolve("src/test/java")
              .resolve(type.replace('.', '/') + ".java");
      try {
        return Files.exists(file) && Files.readString(file).contains("void " + method + "(");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Throws if the test fails by anything but an assertion, which would prove nothing. */
    @Override
    public Optional<String> failure(ClassLoader classes) throws ReflectiveOperationException {
      TestExecutionSummary summary = run(classes.loadClass(type));
      for (TestExecutionSummary.Failure failure : summary.getFailures()) {
        for (Throwable cause : Throwables.getCausalChain(failure.getException())) {
          if (cause instanceof AssertionError) {
            return Optional.of(String.valueOf(cause.getMessage()));
          }
        }
      }
      if (!summary.getFailures().isEmpty()) {
        throw new IllegalStateException(
            this + " failed, but not by an assertion",
            summary.getFailures().getFirst().getException());
      }
      checkState(summary.getTestsSucceededCount() > 0, "%s ran no test", this);
      return Optional.empty();
    }

    private TestExecutionSummary run(Class<?> tests) {
      LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
      for (Method declared : tests.getDeclaredMethods()) {
        if (declared.getName().equals(method)) {
          request.selectors(selectMethod(tests, declared));
        }
      }
      SummaryGeneratingListener listener = new SummaryGeneratingListener();
      Thread thread = Thread.currentThread();
      ClassLoader before = thread.getContextClassLoader();
      thread.setContextClassLoader(tests.getClassLoader());
      try {
        LauncherFactory.create(
                LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build())
            .execute(request.build(), listener);
      } finally {
        thread.setContextClassLoader(before);
      }
      return listener.getSummary();
    }

    @Override
    public String toString() {
      return type + "#" + method;
    }
  }
}
