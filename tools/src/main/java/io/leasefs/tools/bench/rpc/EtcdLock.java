package io.leasefs.tools.bench.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/**
 * One contender for an etcd lock, with its own connection and lease. It makes only three calls, so
 * it uses no generated stubs.
 */
public final class EtcdLock implements AutoCloseable {
  private static final long LEASE_SECONDS = 86_400;
  private static final MethodDescriptor<Empty, Empty> GRANT =
      method("etcdserverpb.Lease/LeaseGrant");
  private static final MethodDescriptor<Empty, Empty> LOCK = method("v3lockpb.Lock/Lock");
  private static final MethodDescriptor<Empty, Empty> UNLOCK = method("v3lockpb.Lock/Unlock");

  private final ManagedChannel channel;
  private final Empty lockRequest;

  /** Connects to an etcd on loopback, waiting for it to start. */
  public EtcdLock(int port, String name) {
    channel =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
            .usePlaintext()
            .directExecutor()
            .disableRetry()
            .build();
    Field lease = call(GRANT, message(Field.newBuilder().addVarint(LEASE_SECONDS).build()));
    lockRequest =
        message(
            Field.newBuilder().addLengthDelimited(ByteString.copyFromUtf8(name)).build(), lease);
  }

  /** Waits for the lock and returns the action that releases it. */
  public Runnable acquire() {
    Field key = call(LOCK, lockRequest);
    return () -> call(UNLOCK, message(key));
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  /** Returns the field after the response header: the lease id or the lock's key. */
  private Field call(MethodDescriptor<Empty, Empty> method, Empty request) {
    CallOptions options =
        CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(30, TimeUnit.SECONDS);
    return ClientCalls.blockingUnaryCall(channel, method, options, request)
        .getUnknownFields()
        .getField(2);
  }

  private static Empty message(Field... fields) {
    UnknownFieldSet.Builder numbered = UnknownFieldSet.newBuilder();
    for (int i = 0; i < fields.length; i++) {
      numbered.addField(i + 1, fields[i]);
    }
    return Empty.newBuilder().setUnknownFields(numbered.build()).build();
  }

  private static MethodDescriptor<Empty, Empty> method(String name) {
    MethodDescriptor.Marshaller<Empty> marshaller =
        ProtoUtils.marshaller(Empty.getDefaultInstance());
    return MethodDescriptor.newBuilder(marshaller, marshaller)
        .setType(MethodDescriptor.MethodType.UNARY)
        .setFullMethodName(name)
        .build();
  }
}
