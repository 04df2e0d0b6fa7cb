package io.leasefs.simulator.world;

import com.google.common.reflect.Reflection;
import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.ProcessDied;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.lang.reflect.InvocationTargetException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A master stub that sends every call and stream over the simulated network. */
final class MasterStub implements ClusterApi {
  private static final long REGISTER_NANOS = 2_000_000_000L;
  private static final long CALL_NANOS = 5_000_000_000L;

  /** The services of a master process. */
  record Services(MasterApi clients, AdminApi operators, ClusterApi chunkservers) {}

  private final SimulatedNetwork network;
  private final SimulatedProcess from;
  private final ServerAddress address;
  private final Checks watch;
  private final MasterApi clients;
  private final AdminApi operators;

  MasterStub(SimulatedNetwork network, SimulatedProcess from, ServerAddress address, Checks watch) {
    this.network = network;
    this.from = from;
    this.address = address;
    this.watch = watch;
    this.clients = proxy(MasterApi.class);
    this.operators = proxy(AdminApi.class);
  }

  /** A received heartbeat, its times, and the leases that the log assigned to its server then. */
  private record ReceivedHeartbeat(
      Heartbeat.Request request,
      long sentBootNanos,
      long nanos,
      @Nullable Set<ChunkHandle> given) {}

  MasterApi clients() {
    return clients;
  }

  AdminApi operators() {
    return operators;
  }

  /** Creates a stub for an interface whose methods are all unary calls. */
  private <A> A proxy(Class<A> api) {
    return Reflection.newProxy(
        api,
        (_, method, arguments) -> {
          Object[] given = arguments == null ? new Object[0] : arguments;
          if (method.getName().equals("layout")) {
            watch.layouts.asks(from.host());
          }
          boolean waits = method.getName().equals("chunkLayout");
          long extra =
              given.length > 0 && given[0] instanceof Following.Query query
                  ? query.waitNanos()
                  : waits ? (Long) given[given.length - 1] : 0;
          SimulatedNetwork.Served<Services, Object> served =
              services -> {
                Object target =
                    api.equals(MasterApi.class) ? services.clients() : services.operators();
                try {
                  long term = watch.sessions.newestServingTerm();
                  CompletableFuture<Object> answer = answer(method.invoke(target, given));
                  if (method.getName().equals("stat") && answer.state() == Future.State.SUCCESS) {
                    watch.sessions.answeredUnderLease(new ServerId(address.host()), term);
                  }
                  if (given.length > 0 && given[0] instanceof RequestId id) {
                    var _ =
                        answer.whenComplete((reply, failure) -> {
                          if (!ProcessDied.caused(failure)) {
                            watch.replies.replied(method.getName(), id, reply, failure);
                          }
                          if (failure == null) {
                            watch.replies.succeeded(from.host(), id);
                          }
                        });
                  }
                  return answer;
                } catch (InvocationTargetException e) {
                  if (e.getCause() instanceof LeaseFsException refused) {
                    throw refused;
                  }
                  throw new IllegalStateException(method.getName(), e.getCause());
                } catch (IllegalAccessException e) {
                  throw new IllegalStateException(method.getName(), e);
                }
              };
          return network.call(
              from, address, Services.class, method.getName(), CALL_NANOS + extra, served);
        });
  }

  @SuppressWarnings("unchecked") // every method of these interfaces returns a future
  private static CompletableFuture<Object> answer(Object returned) {
    return (CompletableFuture<Object>) returned;
  }

  @Override
  public CompletableFuture<Registration.Response> register(Registration.Request request) {
    watch.sessions.registers(request);
    return call("register", REGISTER_NANOS, master -> master.register(request));
  }

  private <T> CompletableFuture<T> call(
      String what, long timeoutNanos, SimulatedNetwork.Served<ClusterApi, T> served) {
    return network.call(
        from,
        address,
        Services.class,
        what,
        timeoutNanos,
        (Services services) -> served.apply(services.chunkservers()));
  }

  private static @Nullable Set<ChunkHandle> both(
      @Nullable Set<ChunkHandle> one, @Nullable Set<ChunkHandle> other) {
    if (one == null || other == null) {
      return null;
    }
    Set<ChunkHandle> both = new HashSet<>(one);
    both.addAll(other);
    return both;
  }

  @Override
  public CompletableFuture<Long> permit(Acknowledgement acknowledgement) {
    watch.acknowledgements.asksForPermit(new ServerId(from.host().name()), acknowledgement);
    return call("permit", CALL_NANOS, master -> master.permit(acknowledgement));
  }

  @Override
  public CompletableFuture<SmallFiles.Reservation> findReservation(ChunkHandle chunk) {
    return call("findReservation", CALL_NANOS, master -> master.findReservation(chunk));
  }

  @Override
  public CompletableFuture<Optional<Erasure.Reconstruction>> reconstruction(
      ChunkHandle chunk, ServerId server) {
    return call("reconstruction", CALL_NANOS, master -> master.reconstruction(chunk, server));
  }

  @Override
  public HeartbeatStream heartbeat(
      Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
    Map<Long, ReceivedHeartbeat> received = new HashMap<>();
    SimulatedNetwork.Stream<HeartbeatStream> stream =
        network.open(
            from,
            address,
            Services.class,
            "heartbeats",
            broken,
            line ->
                services -> {
                  HeartbeatStream end =
                      services
                          .chunkservers()
                          .heartbeat(
                              response ->
                                  respond(
                                      line,
                                      received.get(response.answersSequence()),
                                      response,
                                      responses),
                              line::cut);
                  return new SimulatedNetwork.Accepted<>(end, end::close);
                });
    return new HeartbeatStream() {
      @Override
      public void send(Heartbeat.Request request) {
        if (network.isEnding()) {
          return;
        }
        long sentBootNanos = from.host().bootNanos();
        watch.sent(request);
        if (request.heldInFull().isPresent()) {
          network.listsLeases(stream.line());
        }
        stream.send(
            "heartbeat",
            end -> {
              received.put(
                  request.sequence(),
                  new ReceivedHeartbeat(
                      request, sentBootNanos, network.now(), watch.leases.given(request.server())));
              end.send(request);
            });
      }

      @Override
      public void close() {
        stream.line().close();
      }
    };
  }

  /** Checks and sends a heartbeat response. */
  private void respond(
      SimulatedNetwork.Line line,
      @Nullable ReceivedHeartbeat came,
      Heartbeat.Response response,
      Consumer<Heartbeat.Response> responses) {
    if (network.isEnding()) {
      return;
    }
    if (came == null) {
      throw new IllegalStateException("answers nothing: " + response);
    }
    ServerId server = came.request().server();
    long incarnation = came.request().incarnation();
    watch.answered(server, incarnation, response);
    boolean renews = response.ttlNanos() > 0;
    if (renews) {
      watch.leases.renews(response, came.nanos());
      watch.sessions.renewalLeaves(came.request().session(), came.nanos());
    }
    // A change logged in the meantime reaches the control loop in a later task.
    Set<ChunkHandle> given = renews ? both(came.given(), watch.leases.given(server)) : null;
    line.up(
        "answer",
        () -> {
          if (renews) {
            watch.sessions.renewalArrives(server, came.sentBootNanos());
          }
          watch.heard(server, incarnation, came.sentBootNanos(), response, given);
          responses.accept(response);
        });
  }
}
