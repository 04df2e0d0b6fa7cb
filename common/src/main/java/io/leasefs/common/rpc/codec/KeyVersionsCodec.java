package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.KeyVersions.Kind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.proto.v1.ListKeyVersionsRequest;
import io.leasefs.proto.v1.ListKeyVersionsResponse;
import io.leasefs.proto.v1.ListResponse;
import java.util.Optional;

/** Converts the messages of {@link KeyVersions}. */
public final class KeyVersionsCodec {
  private KeyVersionsCodec() {}

  public static ListKeyVersionsRequest toProto(KeyVersions.Query value) {
    var to =
        ListKeyVersionsRequest.newBuilder()
            .setFind(value.find())
            .setObjects(value.listsObjects())
            .setSkipUnreadable(value.kind() == Kind.READABLE_OBJECTS)
            .setPath(value.path().text())
            .setKeyPrefix(value.keyPrefix())
            .setDelimiter(value.delimiter())
            .setAfterKey(value.afterKey())
            .setCursor(value.cursor())
            .setLimit(value.limit());
    value.version().map(VersionId::text).ifPresent(to::setVersion);
    for (KeyVersions.Name name : value.names()) {
      var one = to.addNamesBuilder().setPath(name.path().text());
      name.version().map(VersionId::text).ifPresent(one::setVersion);
    }
    return to.build();
  }

  public static ListKeyVersionsResponse toProto(KeyVersions.Page value) {
    var to = ListKeyVersionsResponse.newBuilder().addAllPrefixes(value.prefixes());
    value.versions().forEach(version -> to.addVersions(toProto(version)));
    value.next().ifPresent(to::setNext);
    value
        .objects()
        .map(objects -> objects.stream().map(ProtoCodec::toProto).toList())
        .ifPresent(entries -> to.setObjects(ListResponse.newBuilder().addAllEntries(entries)));
    for (KeyVersions.Found found : value.found()) {
      var one = to.addFoundBuilder().setDenial(found.denial());
      found.version().map(KeyVersionsCodec::toProto).ifPresent(one::setVersion);
    }
    return to.build();
  }

  private static ListKeyVersionsResponse.Version toProto(ObjectVersion value) {
    return ListKeyVersionsResponse.Version.newBuilder()
        .setStatus(ProtoCodec.toProto(value.status()))
        .setId(value.id().text())
        .setMarker(value.marker())
        .setLatest(value.latest())
        .setReplacedMillis(value.replacedMillis())
        .build();
  }

  public static KeyVersions.Query toModel(ListKeyVersionsRequest from) {
    Kind objects = from.getSkipUnreadable() ? Kind.READABLE_OBJECTS : Kind.OBJECTS;
    return new KeyVersions.Query(
        from.getFind() ? Kind.FIND : from.getObjects() ? objects : Kind.OLD_VERSIONS,
        new FilePath(from.getPath()),
        from.getKeyPrefix(),
        from.getDelimiter(),
        from.getAfterKey(),
        ProtoCodec.optional(from.hasVersion(), from.getVersion(), VersionId::parse),
        from.getCursor(),
        from.getLimit(),
        from.getNamesList().stream().map(KeyVersionsCodec::toModel).toList());
  }

  private static KeyVersions.Name toModel(ListKeyVersionsRequest.Name from) {
    return new KeyVersions.Name(
        new FilePath(from.getPath()),
        ProtoCodec.optional(from.hasVersion(), from.getVersion(), VersionId::parse));
  }

  public static KeyVersions.Page toModel(ListKeyVersionsResponse from) {
    return new KeyVersions.Page(
        from.getVersionsList().stream().map(KeyVersionsCodec::toModel).toList(),
        from.getPrefixesList(),
        from.hasNext() ? Optional.of(from.getNext()) : Optional.empty(),
        ProtoCodec.optional(
            from.hasObjects(),
            from.getObjects(),
            objects -> objects.getEntriesList().stream().map(ProtoCodec::toModel).toList()),
        from.getFoundList().stream().map(KeyVersionsCodec::toModel).toList());
  }

  private static KeyVersions.Found toModel(ListKeyVersionsResponse.Found from) {
    return new KeyVersions.Found(
        ProtoCodec.optional(from.hasVersion(), from.getVersion(), KeyVersionsCodec::toModel),
        from.getDenial());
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
