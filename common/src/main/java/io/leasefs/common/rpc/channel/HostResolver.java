package io.leasefs.common.rpc.channel;

import static java.util.Objects.requireNonNull;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.leasefs.common.model.ServerAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resolves one host name with the JDK. Unlike gRPC's own resolver it accepts underscores, as in
 * container names, and adds no cache of its own.
 */
final class HostResolver extends NameResolver {
  static final String TARGET = "leasefs:///server";

  private final ServerAddress address;
  private final Args args;

  // Confined to the channel's synchronization context.
  private @Nullable Listener2 listener;
  private boolean resolving;

  private HostResolver(ServerAddress address, Args args) {
    this.address = address;
    this.args = args;
  }

  static Factory factory(ServerAddress address) {
    return new Factory() {
      @Override
      public NameResolver newNameResolver(URI target, Args args) {
        return new HostResolver(address, args);
      }

      @Override
      public String getDefaultScheme() {
        return "leasefs";
      }
    };
  }

  @Override
  public String getServiceAuthority() {
    return address.toString();
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    refresh();
  }

  @Override
  public void refresh() {
    if (!resolving) {
      resolving = true;
      requireNonNull(args.getOffloadExecutor())
          .execute(() -> {
            ResolutionResult result =
                ResolutionResult.newBuilder().setAddressesOrError(lookUp()).build();
            args.getSynchronizationContext().execute(() -> publish(result));
          });
    }
  }

  private StatusOr<List<EquivalentAddressGroup>> lookUp() {
    try {
      List<EquivalentAddressGroup> found = new ArrayList<>();
      for (InetAddress host : InetAddress.getAllByName(address.host())) {
        found.add(new EquivalentAddressGroup(new InetSocketAddress(host, address.port())));
      }
      return StatusOr.fromValue(found);
    } catch (UnknownHostException e) {
      return StatusOr.fromStatus(
          Status.UNAVAILABLE
              .withDescription("Unable to resolve host " + address.host())
              .withCause(e));
    }
  }

  private void publish(ResolutionResult result) {
    resolving = false;
    if (listener != null) {
      var unused = listener.onResult2(result);
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }
}
