package io.leasefs.cli.lock;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A job whose processes cannot escape: this process becomes a subreaper, so the kernel makes it the
 * parent of every orphaned descendant. The job stays in the caller's process group and so keeps the
 * terminal. This class reaps all children of the JVM, which must start no others.
 */
final class LinuxJob extends Job {
  private static final int PR_SET_CHILD_SUBREAPER = 36;
  private static final int POSIX_SPAWN_SETSIGDEF = 4;
  private static final int POSIX_SPAWN_SETSIGMASK = 8;

  /** The shell's children from before it became this process, as for {@code > >(tee log)}. */
  private final Set<ProcessHandle> unrelated =
      ProcessHandle.current().children().collect(Collectors.toSet());

  private final IgnoredSignals signals = new IgnoredSignals();

  LinuxJob(Invocation invocation) throws IOException {
    Libc.check("prctl", PR_SET_CHILD_SUBREAPER, 1);
    int command = spawn(invocation);
    Thread.ofPlatform().daemon().name("reaper").start(() -> reap(command));
  }

  @Override
  List<ProcessHandle> processes() {
    Set<ProcessHandle> excluded =
        unrelated.stream()
            .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
            .collect(Collectors.toSet());
    return ProcessHandle.current()
        .descendants()
        .filter(process -> !excluded.contains(process))
        .toList();
  }

  /** ProcessBuilder would re-encode the arguments and close the descriptors above 2. */
  private int spawn(Invocation invocation) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long actions = Libc.struct(arena).address();
      Libc.check("posix_spawn_file_actions_init", actions);
      for (int descriptor : invocation.privateDescriptors()) {
        Libc.check("posix_spawn_file_actions_addclose", actions, descriptor);
      }
      long attributes = Libc.struct(arena).address();
      Libc.check("posix_spawnattr_init", attributes);
      Libc.check("posix_spawnattr_setsigdefault", attributes, signals.toReset().address());
      Libc.check("posix_spawnattr_setsigmask", attributes, Libc.struct(arena).address());
      Libc.check(
          "posix_spawnattr_setflags", attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);

      MemorySegment pid = arena.allocate(JAVA_INT);
      long environment = strings(arena, invocation.environment()).address();
      ToIntFunction<List<String>> attempt =
          arguments -> {
            MemorySegment argv = strings(arena, arguments);
            long file = argv.get(ADDRESS, 0).address();
            return Libc.call(
                "posix_spawnp",
                pid.address(),
                file,
                actions,
                attributes,
                argv.address(),
                environment);
          };
      int error = attempt.applyAsInt(invocation.arguments());
      if (error == Libc.ENOEXEC) {
        // Like execvp, leave a script without a "#!" line to the shell.
        List<String> arguments = new ArrayList<>(List.of("/bin/sh", "-c", "exec \"$0\" \"$@\""));
        arguments.addAll(invocation.arguments());
        error = attempt.applyAsInt(arguments);
      }
      var _ = Libc.call("posix_spawn_file_actions_destroy", actions);
      if (error != 0) {
        throw new IOException("posix_spawnp failed with error " + error);
      }
      return pid.get(JAVA_INT, 0);
    }
  }

  /** Returns an array of C strings that ends with a null pointer. */
  private static MemorySegment strings(Arena arena, List<String> values) {
    MemorySegment array = arena.allocate(ADDRESS, values.size() + 1L);
    for (int i = 0; i < values.size(); i++) {
      array.setAtIndex(ADDRESS, i, arena.allocateFrom(values.get(i), ISO_8859_1));
    }
    return array;
  }

  /**
   * While any process of the job exists, one of them is a child of this process, if only as a
   * zombie. Only this thread removes children, so its check cannot miss that one.
   */
  private void reap(int command) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment status = arena.allocate(JAVA_INT);
      while (!exitCode.isDone() || mayHaveProcesses()) {
        int pid = Libc.call("waitpid", -1, status.address(), 0);
        if (pid == command) {
          signals.restoreInterrupt();
          exitCode.complete(decode(status.get(JAVA_INT, 0)));
        } else if (pid < 0 && pid != -Libc.EINTR) {
          break; // No child is left.
        }
      }
    }
    ended.complete(null);
  }

  /** Without unrelated children, waitpid gives the answer and /proc need not be searched. */
  private boolean mayHaveProcesses() {
    return unrelated.isEmpty() || !ProcessHandle.current().children().allMatch(unrelated::contains);
  }

  private static int decode(int status) {
    int signal = status & 0x7f;
    return signal == 0 ? (status >> 8) & 0xff : 128 + signal;
  }
}
