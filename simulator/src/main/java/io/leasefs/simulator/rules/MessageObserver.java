package io.leasefs.simulator.rules;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.runtime.Host;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Observes the messages that processes send and receive, for the invariant checks. */
public interface MessageObserver {
  /** Returns the rules that check the timing of renewals. */
  SessionRules sessions();

  ReplyRules replies();

  /** Called when a part of a read or copy is sent to a host. */
  void fetched(Host by, ChunkHandle chunk, long offset, int bytes);

  /** Called when a part of a read reaches its reader. The network may lose one that was sent. */
  void delivered(Host to, ChunkHandle chunk, long offset, int bytes);

  /** Called when a chunkserver sends a heartbeat. */
  void sent(Heartbeat.Request request);

  /**
   * Called when a master sends a heartbeat response.
   *
   * @param to the heartbeat's sender
   * @param incarnation that sender's incarnation
   */
  void answered(ServerId to, long incarnation, Heartbeat.Response response);

  /**
   * Called when a master sends a response that renews a session.
   *
   * @param receivedNanos the true time at which the heartbeat arrived
   */
  void renews(Heartbeat.Response response, long receivedNanos);

  /**
   * Returns the chunks on which the log gives this server an unrevoked lease, or null if unknown.
   */
  @Nullable Set<ChunkHandle> given(ServerId to);

  /**
   * Called when a response arrives at a chunkserver.
   *
   * @param given for a renewal, the result of {@link #given} when the response was sent
   */
  void heard(
      ServerId by,
      long incarnation,
      long sentBootNanos,
      Heartbeat.Response response,
      @Nullable Set<ChunkHandle> given);

  /** Called when a client sends a layout request. */
  void asksForLayout(Host client);

  /** Called when a frame arrives at a chunkserver. */
  void arrives(Frame frame);

  /** Called when a chunkserver has decided on a success, and asks whether it may send it. */
  void asksForPermit(ServerId server, Acknowledgement acknowledgement);

  /** Called when a chunkserver answers a frame. */
  void acknowledges(ServerId server, NamedAnswer answer);

  /** Called when a chunkserver sends a message to a peer. */
  void sends(ServerId from, PeerMessage message);

  /** Called when a peer's message arrives at a chunkserver. */
  void arrives(ServerId at, PeerMessage message);

  /** Called when a read arrives at a chunkserver. */
  ReadRules.ReadArrival arrives(ServerId at, ReadRequest request);

  /** Called when a read has been served. */
  void served(ReadRules.ReadArrival read, ReadEnd end);

  /** Called when a chunkserver has failed a read. */
  void refused(ReadRules.ReadArrival read, Throwable failure);
}
