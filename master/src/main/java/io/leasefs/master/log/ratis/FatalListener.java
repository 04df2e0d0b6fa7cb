package io.leasefs.master.log.ratis;

/** Notified of an unrecoverable log failure. The process must print the line and exit. */
public interface FatalListener {
  /** Called at most a few times, on a thread of the log. */
  void failed(String line, Throwable cause);
}
