package io.leasefs.server.rpc;

/** Runs the stream tests over the data protocol in plaintext. */
class DataStreamsTest extends ChunkStreamsContract {
  @Override
  ChunkFixture createFixture() {
    return new ChunkFixture("test", true, null, null);
  }
}
