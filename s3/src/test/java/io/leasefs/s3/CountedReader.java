package io.leasefs.s3;

import com.google.common.reflect.Reflection;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.edge.Network;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.MasterApi;
import io.leasefs.s3.access.BucketView;
import io.leasefs.s3.access.SettingsReader;
import io.leasefs.s3.access.User;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import io.leasefs.s3.store.OpenObject;
import io.leasefs.s3.store.StoredObject;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Makes the lookups of a gateway's reads, and records their calls to the master. */
final class CountedReader implements AutoCloseable {
  final LeaseFs client;
  final ObjectStore store;
  final AtomicInteger chunkReads = new AtomicInteger();

  /** Whether its renewals are lost, as those of a frozen process are. */
  volatile boolean frozen;

  private final SettingsReader settings;
  private final List<String> calls = new CopyOnWriteArrayList<>();

  CountedReader(LeaseFsConfig config) {
    Network real = new RemoteNetwork(Duration.ofSeconds(10).toNanos(), false, config.credentials());
    client =
        LeaseFs.connect(
            config,
            Reflection.newProxy(
                Network.class,
                (_, method, arguments) -> {
                  if (method.getName().equals("directReads")) {
                    return DirectReads.NONE; // They would bypass the count.
                  } else if (method.getName().equals("chunkServer")) {
                    chunkReads.incrementAndGet();
                  }
                  Object result = method.invoke(real, arguments);
                  return result instanceof MasterApi master ? counted(master) : result;
                }));
    store = new ObjectStore(client, "", false);
    settings = new SettingsReader(List.of(new User(Optional.empty(), client)), Map.of());
  }

  BucketView view(Bucket bucket) {
    return settings.read(bucket, Optional.empty());
  }

  StoredObject head(ObjectKey key) {
    var _ = view(key.bucket());
    return store.head(key);
  }

  byte[] get(ObjectKey key) {
    var _ = view(key.bucket());
    try (OpenObject open = store.open(key)) {
      ByteBuffer content = ByteBuffer.allocate((int) open.object().size());
      S3Response.Body body = open.body(new ByteRange(0, content.capacity()));
      body.fill(content);
      return content.array();
    }
  }

  /** The calls since this was last asked, except for those that timers make. */
  List<String> takeCalls() {
    List<String> made = List.copyOf(calls);
    calls.clear();
    return made;
  }

  private MasterApi counted(MasterApi real) {
    return Reflection.newProxy(
        MasterApi.class,
        (_, method, arguments) -> {
          if (!method.getName().matches("(renew|announce|report).*")) {
            calls.add(method.getName());
          } else if (frozen) {
            return new CompletableFuture<>();
          }
          return method.invoke(real, arguments);
        });
  }

  @Override
  public void close() {
    client.close();
  }
}
