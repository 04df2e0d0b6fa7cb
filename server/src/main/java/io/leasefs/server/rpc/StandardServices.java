package io.leasefs.server.rpc;

import io.grpc.MethodDescriptor;
import io.grpc.ServerBuilder;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The standard gRPC health and reflection services. Thread-safe. */
public final class StandardServices implements ListenerExtension {
  private final HealthStatusManager health = new HealthStatusManager();
  private final Set<String> names = new HashSet<>();

  public StandardServices() {
    addName(HealthStatusManager.SERVICE_NAME_ALL_SERVICES);
  }

  @Override
  public synchronized void configure(
      ServerBuilder<?> builder, List<ServerServiceDefinition> services) {
    for (ServerServiceDefinition service : services) {
      builder.addService(withSchema(service));
      addName(service.getServiceDescriptor().getName());
    }
    builder.addService(health.getHealthService());
    builder.addService(ProtoReflectionServiceV1.newInstance());
  }

  /** Sets the health of the server and of each of its services. */
  public synchronized void setServing(boolean serving) {
    ServingStatus status = serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    names.forEach(name -> health.setStatus(name, status));
  }

  /** Reports NOT_SERVING from now on. */
  public synchronized void stop() {
    setServing(false);
    names.clear();
  }

  private void addName(String name) {
    if (names.add(name)) {
      health.setStatus(name, ServingStatus.NOT_SERVING);
    }
  }

  /**
   * Reflection needs a service's schema, which services bound by name have only in their methods.
   */
  private static ServerServiceDefinition withSchema(ServerServiceDefinition service) {
    ServiceDescriptor plain = service.getServiceDescriptor();
    ServiceDescriptor.Builder described = ServiceDescriptor.newBuilder(plain.getName());
    for (MethodDescriptor<?, ?> method : plain.getMethods()) {
      described.addMethod(method);
      if (method.getSchemaDescriptor() != null) {
        described.setSchemaDescriptor(method.getSchemaDescriptor());
      }
    }
    ServerServiceDefinition.Builder result = ServerServiceDefinition.builder(described.build());
    service.getMethods().forEach(result::addMethod);
    return result.build();
  }
}
