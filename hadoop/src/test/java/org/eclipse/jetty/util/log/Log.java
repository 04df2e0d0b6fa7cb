package org.eclipse.jetty.util.log;

import org.slf4j.LoggerFactory;

/**
 * Hadoop's {@code FSMainOperationsBaseTest} logs one exception through this class of Jetty 9. That
 * version cannot be on the class path, because the servers of the test cluster need a later one.
 */
public final class Log {
  private Log() {}

  public static Logger getLog() {
    return LoggerFactory.getLogger(Log.class)::info;
  }
}
