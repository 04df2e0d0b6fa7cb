package io.leasefs.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.proto.v1.GreetRequest;
import io.leasefs.proto.v1.GreetingProto;
import io.leasefs.proto.v1.MasterServiceGrpc;
import io.leasefs.s3.store.ObjectStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccountTableTest {
  private static final class GreetingMaster extends MasterServiceGrpc.MasterServiceImplBase {
    @Override
    public void greet(GreetRequest request, StreamObserver<GreetingProto> reply) {
      reply.onNext(GreetingProto.newBuilder().setClusterId("cluster").setLeader("m1").build());
      reply.onCompleted();
    }
  }

  @Test
  void anIdentityKeepsItsStoreAcrossReloads() throws IOException {
    Server master =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new GreetingMaster())
            .build()
            .start();
    LeaseFsConfig cluster =
        LeaseFsConfig.of(List.of(new ServerAddress("127.0.0.1", master.getPort())));
    AccessKey first = AccessKey.random();
    AccessKey second = AccessKey.random();
    try (AccountTable table = new AccountTable(GatewayConfig.onLoopback(cluster, first))) {
      ObjectStore store = table.current().account(first.id()).store();

      assertThat(
              table.replace(
                  List.of(second),
                  problem -> {
                    throw problem;
                  }))
          .isTrue();
      assertThat(table.current().account(second.id()).store()).isSameAs(store);
    } finally {
      master.shutdownNow();
    }
  }
}
