package io.leasefs.server.rpc;

/** Runs the stream tests over gRPC. */
class GrpcStreamsTest extends ChunkStreamsContract {
  @Override
  ChunkFixture createFixture() {
    return new ChunkFixture("test", false, null, null);
  }
}
