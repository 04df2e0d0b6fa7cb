package io.leasefs.client.token;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Network;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ChunkTokens.Token;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ServerAddress;

/** A network whose calls to chunkservers and direct reads carry access tokens. */
public final class TokenNetwork implements Network {
  private final ClientEdges edges;
  private final TokenCache tokens;

  private TokenNetwork(ClientEdges edges, MasterRouter router) {
    this.edges = edges;
    this.tokens =
        new TokenCache(
            request -> router.ask(request.toString(), master -> master.chunkToken(request)),
            edges.clock()::nanos,
            edges.memory());
  }

  /** Returns the same edges with their network wrapped. */
  public static ClientEdges wrap(ClientEdges edges, MasterRouter router) {
    return new ClientEdges(
        edges.clock(),
        edges.scheduler(),
        edges.random(),
        new TokenNetwork(edges, router),
        edges.locality(),
        edges.memory(),
        edges.activity());
  }

  @Override
  public MasterApi master(ServerAddress address) {
    return edges.network().master(address);
  }

  @Override
  public AdminApi admin(ServerAddress address) {
    return edges.network().admin(address);
  }

  @Override
  public ChunkApi chunkServer(ServerAddress address) {
    return new TokenChunkServer(edges.network().chunkServer(address), tokens, edges);
  }

  @Override
  public ChunkApi anyChunkServer(ServerAddress address) {
    return new TokenChunkServer(edges.network().anyChunkServer(address), tokens, edges);
  }

  @Override
  public DirectReads directReads() {
    return edges
        .network()
        .directReads()
        .withAccessTokens(
            chunk -> tokens.get(new Request(Access.READ, chunk)).thenApply(Token::text));
  }

  @Override
  public void useReadToken(Token token, long requestedAt) {
    tokens.put(new Request(Access.READ, token.chunks().first()), token, requestedAt);
  }

  @Override
  public void close() {
    edges.network().close();
  }
}
