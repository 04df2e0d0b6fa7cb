package io.leasefs.tools.torture;

import com.google.common.reflect.Reflection;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A child process that makes all system calls on the mounts. Thread-safe.
 *
 * <p>The torture process must not make them itself. A call on a frozen mount cannot be interrupted.
 * A new child also closes the descriptors that it inherits, which waits for the mount, so even the
 * {@code kill} command that resumes the mount would hang.
 */
final class MountAgent implements AutoCloseable {
  private record Call(long id, String method, List<Class<?>> types, List<Object> arguments)
      implements Serializable {}

  private record Answer(long id, @Nullable Object result, @Nullable Throwable failure)
      implements Serializable {}

  private final Process process;
  private final ObjectOutputStream requests;
  private final AtomicLong lastId = new AtomicLong();
  private final Map<Long, CompletableFuture<Answer>> pending = new ConcurrentHashMap<>();

  /** Starts the process with this command for a JVM. */
  MountAgent(List<String> java, Path log) throws IOException {
    List<String> command = new ArrayList<>(java);
    command.add(MountAgent.class.getName());
    process = new ProcessBuilder(command).redirectError(log.toFile()).start();
    requests = new ObjectOutputStream(process.getOutputStream());
    requests.flush();
    Thread.ofPlatform().name("mount agent").daemon().start(this::receiveAnswers);
  }

  /** Returns calls that run in the agent, on its local file system. */
  FileCalls calls() {
    return Reflection.newProxy(
        FileCalls.class, (_, method, arguments) -> call(method, List.of(arguments)));
  }

  private @Nullable Object call(Method method, List<Object> arguments) throws Throwable {
    long id = lastId.incrementAndGet();
    CompletableFuture<Answer> future = new CompletableFuture<>();
    pending.put(id, future);
    try {
      send(
          requests, new Call(id, method.getName(), List.of(method.getParameterTypes()), arguments));
      Answer answer = Waiting.result(future, method.getName() + " on a mount");
      if (answer.failure() != null) {
        throw answer.failure();
      }
      return answer.result();
    } finally {
      pending.remove(id);
    }
  }

  private void receiveAnswers() {
    try (ObjectInputStream answers = new ObjectInputStream(process.getInputStream())) {
      while (true) {
        Answer answer = (Answer) answers.readObject();
        CompletableFuture<Answer> future = pending.get(answer.id());
        if (future != null) {
          future.complete(answer);
        }
      }
    } catch (IOException | ClassNotFoundException e) {
      Violation ended = new Violation("the process that uses the mounts has ended: " + e);
      pending.values().forEach(future -> future.completeExceptionally(ended));
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }

  /** Follows {@link #close} and the removal of the mounts, in whose calls the process may wait. */
  void awaitEnd() {
    var _ = Waiting.result(process.onExit(), "the end of the process that uses the mounts");
  }

  /** Serves calls until standard input ends. */
  public static void main(String[] arguments) throws IOException, ClassNotFoundException {
    FileCalls calls = new PathCalls(FileSystems.getDefault());
    OutputStream output = new BufferedOutputStream(System.out);
    ObjectOutputStream answers = new ObjectOutputStream(output);
    answers.flush();
    ExecutorService threads = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
    try (ObjectInputStream requests = new ObjectInputStream(System.in)) {
      while (true) {
        Call call = (Call) requests.readObject();
        threads.execute(() -> send(answers, answer(calls, call)));
      }
    } catch (EOFException parentEnded) {
      threads.shutdownNow();
    }
  }

  private static Answer answer(FileCalls calls, Call call) {
    try {
      Method method =
          FileCalls.class.getMethod(call.method(), call.types().toArray(Class<?>[]::new));
      return new Answer(call.id(), method.invoke(calls, call.arguments().toArray()), null);
    } catch (InvocationTargetException e) {
      return new Answer(call.id(), null, e.getCause());
    } catch (ReflectiveOperationException e) {
      return new Answer(call.id(), null, e);
    }
  }

  private static void send(ObjectOutputStream stream, Serializable message) {
    synchronized (stream) {
      try {
        stream.writeObject(message);
        stream.reset();
        stream.flush();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
