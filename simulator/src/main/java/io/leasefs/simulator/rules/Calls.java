package io.leasefs.simulator.rules;

import com.google.common.reflect.Reflection;
import java.lang.reflect.InvocationTargetException;
import java.util.function.BiFunction;

/** Lets a checker watch the calls of an interface. */
public final class Calls {
  private Calls() {}

  /** Passes the arguments and the result of the named method through the watcher. */
  public static <T> T watch(
      Class<T> api, T target, String name, BiFunction<Object[], Object, Object> watcher) {
    return Reflection.newProxy(
        api,
        (_, method, arguments) -> {
          try {
            Object result = method.invoke(target, arguments);
            return method.getName().equals(name) ? watcher.apply(arguments, result) : result;
          } catch (InvocationTargetException e) {
            throw e.getTargetException();
          }
        });
  }
}
