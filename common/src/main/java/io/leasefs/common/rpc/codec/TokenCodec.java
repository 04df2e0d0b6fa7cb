package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Range;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ChunkTokens.SigningKey;
import io.leasefs.common.api.ChunkTokens.Token;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.proto.v1.ChunkAccessProto;
import io.leasefs.proto.v1.ChunkTokenProto;
import io.leasefs.proto.v1.ChunkTokenRequest;
import io.leasefs.proto.v1.TokenKeyProto;

/** Converts the messages of {@link io.leasefs.common.api.ChunkTokens}. */
public final class TokenCodec {
  private static final EnumTable<Access, ChunkAccessProto> ACCESS =
      new EnumTable<>(Access.class, ChunkAccessProto.class, "CHUNK_ACCESS_");

  private TokenCodec() {}

  public static ChunkTokenRequest toProto(Request value) {
    return ChunkTokenRequest.newBuilder()
        .setAccess(ACCESS.toProto(value.access()))
        .setChunk(value.chunk().value())
        .setSession(value.session())
        .build();
  }

  public static Request toModel(ChunkTokenRequest value) {
    return new Request(
        ACCESS.toModel(value.getAccess()), new ChunkHandle(value.getChunk()), value.getSession());
  }

  public static ChunkTokenProto toProto(Token value) {
    return ChunkTokenProto.newBuilder()
        .setText(value.text())
        .setFirstChunk(value.chunks().first().value())
        .setChunkCount(value.chunks().count())
        .setTtlNanos(value.ttlNanos())
        .build();
  }

  public static Token toModel(ChunkTokenProto value) {
    return new Token(
        value.getText(),
        new Range(new ChunkHandle(value.getFirstChunk()), value.getChunkCount()),
        value.getTtlNanos());
  }

  public static TokenKeyProto toProto(SigningKey value) {
    return TokenKeyProto.newBuilder()
        .setId(value.id())
        .setSecret(value.secret())
        .setTtlNanos(value.ttlNanos())
        .build();
  }

  public static SigningKey toModel(TokenKeyProto value) {
    return new SigningKey(value.getId(), value.getSecret(), value.getTtlNanos());
  }
}
