package org.eclipse.jetty.util.log;

/** What Hadoop's suites call on the result of {@link Log#getLog}. */
public interface Logger {
  void info(String message, Throwable thrown);
}
