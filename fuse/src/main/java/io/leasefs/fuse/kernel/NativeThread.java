package io.leasefs.fuse.kernel;

import io.leasefs.server.linux.NativeFunction;

/** A thread whose blocking system call can be interrupted, which Java's interrupt does not do. */
record NativeThread(long id) {
  /** A real-time signal that neither the C library nor the JDK uses. */
  private static final int SIGNAL = 60;

  private static final NativeFunction SELF = NativeFunction.libc("pthread_self", 0);
  private static final NativeFunction KILL = NativeFunction.libc("pthread_kill", 2);

  static {
    // Any C function without an effect will do as the handler.
    NativeFunction.libc("signal", 2)
        .call(SIGNAL, NativeFunction.LIBC.findOrThrow("getpid").address());
    NativeFunction.libc("siginterrupt", 2).call(SIGNAL, 1);
  }

  static NativeThread current() {
    return new NativeThread(SELF.call());
  }

  /** Fails its present system call, if any, with EINTR. The thread must not have ended. */
  void wake() {
    KILL.call(id, SIGNAL);
  }
}
