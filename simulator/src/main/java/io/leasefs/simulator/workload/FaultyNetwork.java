package io.leasefs.simulator.workload;

import com.google.common.base.Throwables;
import com.google.common.reflect.Reflection;
import io.leasefs.client.edge.Network;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** One client's network, with faults that affect no other client. */
final class FaultyNetwork implements Network {
  /** Sees each call when the client makes it. */
  interface Observer {
    void called(String method, Object[] arguments, Object result);
  }

  private static final Set<String> NEED_SPACE = Set.of("reserveChunks", "storeChunks");

  private final SimulatedProcess process;
  private final Network network;
  private CompletableFuture<Boolean> open = CompletableFuture.completedFuture(true);
  private CompletableFuture<Boolean> storing = CompletableFuture.completedFuture(true);
  private Observer observer = (_, _, _) -> {};
  private long fullUntil = Long.MIN_VALUE;

  FaultyNetwork(SimulatedProcess process, Network network) {
    this.process = process;
    this.network = network;
  }

  void observe(Observer calls) {
    observer = calls;
  }

  /** Holds new requests to the masters until this time has passed. */
  void clog(long nanos) {
    open = process.sleep(nanos);
  }

  /** Holds new content of small files until this time has passed, as a full link would. */
  void delayContent(long nanos) {
    storing = process.sleep(nanos);
  }

  /** Refuses to store small files until this time has passed. */
  void refuseSpace(long nanos) {
    fullUntil = process.host().loop().now() + nanos;
  }

  @Override
  public MasterApi master(ServerAddress address) {
    return proxy(MasterApi.class, network.master(address), _ -> open);
  }

  @Override
  public ChunkApi chunkServer(ServerAddress address) {
    ChunkApi server = network.chunkServer(address);
    return proxy(
        ChunkApi.class,
        server,
        name -> name.equals("storeChunks") ? storing : CompletableFuture.completedFuture(true));
  }

  private <T> T proxy(Class<T> api, T target, Function<String, CompletableFuture<Boolean>> gates) {
    return Reflection.newProxy(
        api,
        (_, method, arguments) -> {
          if (NEED_SPACE.contains(method.getName()) && process.host().loop().now() < fullUntil) {
            return CompletableFuture.failedFuture(
                new LeaseFsException(ErrorCode.NO_SPACE, "no space for small files"));
          }
          CompletableFuture<Boolean> gate = gates.apply(method.getName());
          Object result =
              gate.isDone()
                  ? call(target, method, arguments)
                  : gate.thenCompose(_ -> (CompletableFuture<?>) call(target, method, arguments));
          observer.called(method.getName(), arguments, result);
          return result;
        });
  }

  private static Object call(Object target, Method method, Object[] arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (ReflectiveOperationException e) {
      Throwables.throwIfUnchecked(Objects.requireNonNullElse(e.getCause(), e));
      throw new IllegalStateException(e);
    }
  }

  @Override
  public AdminApi admin(ServerAddress address) {
    return network.admin(address);
  }

  @Override
  public void close() {
    network.close();
  }
}
