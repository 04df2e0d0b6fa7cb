package io.leasefs.server.start;

import static java.util.Objects.requireNonNull;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import com.google.common.reflect.Reflection;
import io.leasefs.common.text.Printable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Makes views of log events whose message, thread name and exception messages are escaped. */
final class PrintableEvent {
  /** The methods of events and of their exceptions that may return users' text. */
  private static final Set<String> ESCAPED =
      Set.of("getMessage", "getFormattedMessage", "getOverridingMessage", "getThreadName");

  private PrintableEvent() {}

  static ILoggingEvent of(ILoggingEvent event) {
    return view(ILoggingEvent.class, event);
  }

  private static <T> T view(Class<T> type, T original) {
    return Reflection.newProxy(
        type,
        (_, method, arguments) -> {
          try {
            return escape(method, method.invoke(original, arguments));
          } catch (InvocationTargetException e) {
            throw requireNonNull(e.getCause());
          }
        });
  }

  private static @Nullable Object escape(Method method, @Nullable Object result) {
    return switch (result) {
      case String text when ESCAPED.contains(method.getName()) -> Printable.of(text);
      case IThrowableProxy thrown -> view(IThrowableProxy.class, thrown);
      case IThrowableProxy[] suppressed ->
          Arrays.stream(suppressed)
              .map(thrown -> view(IThrowableProxy.class, thrown))
              .toArray(IThrowableProxy[]::new);
      case null, default -> result;
    };
  }
}
