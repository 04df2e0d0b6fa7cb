package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.proto.v1.ListKeyVersionsRequest;
import io.leasefs.proto.v1.ListKeyVersionsResponse;
import java.util.Optional;

/** Converts the messages of {@link KeyVersions}. */
public final class KeyVersionsCodec {
  private KeyVersionsCodec() {}

  public static ListKeyVersionsRequest toProto(KeyVersions.Query value) {
    var to =
        ListKeyVersionsRequest.newBuilder()
            .setFind(value.find())
            .setPath(value.path().text())
            .setKeyPrefix(value.keyPrefix())
            .setDelimiter(value.delimiter())
            .setAfterKey(value.afterKey())
            .setCursor(value.cursor())
            .setLimit(value.limit());
    value.version().map(VersionId::text).ifPresent(to::setVersion);
    return to.build();
  }

  public static ListKeyVersionsResponse toProto(KeyVersions.Page value) {
    var to = ListKeyVersionsResponse.newBuilder().addAllPrefixes(value.prefixes());
    for (ObjectVersion version : value.versions()) {
      to.addVersionsBuilder()
          .setStatus(ProtoCodec.toProto(version.status()))
          .setId(version.id().text())
          .setMarker(version.marker())
          .setLatest(version.latest())
          .setReplacedMillis(version.replacedMillis());
    }
    value.next().ifPresent(to::setNext);
    return to.build();
  }

  public static KeyVersions.Query toModel(ListKeyVersionsRequest from) {
    return new KeyVersions.Query(
        from.getFind(),
        new FilePath(from.getPath()),
        from.getKeyPrefix(),
        from.getDelimiter(),
        from.getAfterKey(),
        ProtoCodec.optional(from.hasVersion(), from.getVersion(), VersionId::parse),
        from.getCursor(),
        from.getLimit());
  }

  public static KeyVersions.Page toModel(ListKeyVersionsResponse from) {
    return new KeyVersions.Page(
        from.getVersionsList().stream().map(KeyVersionsCodec::toModel).toList(),
        from.getPrefixesList(),
        from.hasNext() ? Optional.of(from.getNext()) : Optional.empty());
  }

  private static ObjectVersion toModel(ListKeyVersionsResponse.Version from) {
    return new ObjectVersion(
        ProtoCodec.toModel(from.getStatus()),
        VersionId.parse(from.getId()),
        from.getMarker(),
        from.getLatest(),
        from.getReplacedMillis());
  }
}
