package io.leasefs.console;

import com.google.common.base.Throwables;
import com.google.common.reflect.Reflection;
import io.leasefs.client.edge.Network;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.security.Identity;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A master's network, on which calls to masters are made on behalf of a user. Chunkservers see the
 * master, with access tokens that were granted by the user's permissions.
 *
 * <p>An older master ignores the header that names the user and would grant this master's own
 * rights. Each call therefore first asks its master whom it takes the caller for.
 *
 * @param masters returns a client that sends the header
 */
record UserNetwork(Identity user, Function<ServerAddress, RemoteMaster> masters, Network own)
    implements Network {
  @Override
  public MasterApi master(ServerAddress address) {
    RemoteMaster master = masters.apply(address);
    return verified(MasterApi.class, master, master.identities(), user);
  }

  @Override
  public AdminApi admin(ServerAddress address) {
    RemoteMaster master = masters.apply(address);
    return verified(AdminApi.class, master, master.identities(), user);
  }

  @Override
  public ChunkApi chunkServer(ServerAddress address) {
    return own.chunkServer(address);
  }

  @Override
  public DirectReads directReads() {
    return own.directReads();
  }

  @Override
  public Scheduler paced(Scheduler timer) {
    return own.paced(timer);
  }

  @Override
  public void close() {
    own.close();
  }

  /** Returns a view of an API whose calls are made only if the master reports this user. */
  static <T> T verified(Class<T> api, Object target, IdentityApi identities, Identity user) {
    return Reflection.newProxy(
        api,
        (_, method, arguments) -> {
          Class<?> type = method.getReturnType();
          if (type == CompletableFuture.class) {
            return identities
                .whoAmI()
                .thenAccept(caller -> check(caller, user))
                .thenCompose(_ -> (CompletableFuture<?>) invoke(target, method, arguments));
          }
          Object result = invoke(target, method, arguments);
          return type.isInterface() ? verified(type, result, identities, user) : result;
        });
  }

  private static void check(Optional<Identity> caller, Identity user) {
    if (!caller.equals(Optional.of(user))) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          "a master is too old to act for " + user.name(),
          "upgrade all masters");
    }
  }

  private static Object invoke(Object target, Method method, Object @Nullable [] arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      Throwables.throwIfUnchecked(e.getTargetException());
      throw new IllegalStateException(e);
    } catch (IllegalAccessException e) {
      throw new LinkageError(method + " is not public", e);
    }
  }
}
