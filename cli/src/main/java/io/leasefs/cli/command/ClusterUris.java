package io.leasefs.cli.command;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.ArgSpec;

/**
 * Replaces {@code leasefs://HOST:PORT/PATH} arguments by their paths, and selects the master that
 * they name. As in {@code hadoop fs}, the path is literal: {@code %} is not an escape.
 */
final class ClusterUris {
  private static final Pattern URI = Pattern.compile("(?s)leasefs://([^/]*)(.*)");
  private static final Pattern WITH_PORT = Pattern.compile(".*:\\d+");
  private static final Pattern IN_CONTEXT = Pattern.compile("(\\w[\\w.-]*):/(?!/).*");
  private static final int DEFAULT_PORT = 9800;

  /** Decides which values of an argument are paths in the cluster. */
  interface Selector {
    boolean isClusterPath(String label, int index, int count);
  }

  private ClusterUris() {}

  static boolean isUri(String argument) {
    return URI.matcher(argument).matches();
  }

  static boolean anyUri(List<? extends ArgSpec> arguments) {
    return arguments.stream()
        .flatMap(argument -> argument.originalStringValues().stream())
        .anyMatch(ClusterUris::isUri);
  }

  /** Advice for a path in the form that only {@code leasefs mirror} accepts, if there is one. */
  static Optional<String> contextHint(List<? extends ArgSpec> arguments) {
    return arguments.stream()
        .flatMap(argument -> argument.originalStringValues().stream())
        .map(IN_CONTEXT::matcher)
        .filter(Matcher::matches)
        .findFirst()
        .map(it -> "paths begin with '/'; for a saved cluster, pass --context " + it.group(1));
  }

  /** The values of these arguments that are paths in the cluster, as they were typed. */
  static List<String> typedPaths(List<? extends ArgSpec> arguments, Selector selector) {
    List<String> paths = new ArrayList<>();
    for (ArgSpec argument : arguments) {
      List<String> values = argument.originalStringValues();
      for (int i = 0; i < values.size(); i++) {
        if (selector.isClusterPath(argument.paramLabel(), i, values.size())) {
          paths.add(values.get(i));
        }
      }
    }
    return paths;
  }

  static void resolve(List<ArgSpec> arguments, Selector selector, GlobalOptions options) {
    for (ArgSpec argument : arguments) {
      Object value = argument.originalStringValues().isEmpty() ? null : argument.getValue();
      if (value instanceof String text && selector.isClusterPath(argument.paramLabel(), 0, 1)) {
        argument.setValue(resolve(text, options));
      } else if (value instanceof List<?> values
          && values.stream().anyMatch(one -> isUri(one.toString()))) {
        List<String> resolved = new ArrayList<>();
        for (Object one : values) {
          boolean path =
              selector.isClusterPath(argument.paramLabel(), resolved.size(), values.size());
          resolved.add(path ? resolve(one.toString(), options) : one.toString());
        }
        argument.setValue(resolved);
      }
    }
  }

  private static String resolve(String argument, GlobalOptions options) {
    Matcher uri = URI.matcher(argument);
    if (!uri.matches()) {
      return argument;
    }
    String host = uri.group(1);
    String master = WITH_PORT.matcher(host).matches() ? host : host + ":" + DEFAULT_PORT;
    if (!host.isEmpty() && options.masters.isEmpty()) {
      options.masters = List.of(master);
    } else if (!host.isEmpty() && !options.masters.contains(master)) {
      throw invalid(
          argument + ": names another master than " + String.join(",", options.masters),
          "a command works on one cluster; copy between clusters with get and put");
    }
    return uri.group(2).isEmpty() ? "/" : uri.group(2);
  }
}
