package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.Versions;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Loops;
import io.leasefs.proto.v1.ListVersionsRequest;
import io.leasefs.proto.v1.ListVersionsResponse;
import java.util.Optional;

/** Converts the messages of {@link Versions}. */
public final class VersionsCodec {
  private static final EnumTable<Versions.Listing, ListVersionsRequest.Listing> LISTING =
      new EnumTable<>(Versions.Listing.class, ListVersionsRequest.Listing.class, "LISTING_");

  private VersionsCodec() {}

  public static ListVersionsRequest toProto(Versions.Query value) {
    return ListVersionsRequest.newBuilder()
        .setListing(LISTING.toProto(value.listing()))
        .setPath(value.path().text())
        .setEntry(value.entry())
        .setCursor(value.cursor())
        .addAllFiles(Loops.map(value.files(), FileId::value))
        .build();
  }

  public static ListVersionsResponse toProto(Versions.Page value) {
    var to = ListVersionsResponse.newBuilder();
    value.items().forEach(item -> to.addItems(toProto(item)));
    value.next().ifPresent(to::setNext);
    return to.build();
  }

  private static ListVersionsResponse.Item.Builder toProto(Versions.Item value) {
    Versions.Store store = value.store();
    var to =
        ListVersionsResponse.Item.newBuilder()
            .setEntry(store.entry())
            .setRoot(store.root().text())
            .setUntilMillis(store.untilMillis())
            .setExpendable(store.expendable())
            .setOwn(store.own())
            .setKept(store.kept());
    value.node().ifPresent(node -> to.setNode(toProto(node)));
    return to;
  }

  private static ListVersionsResponse.Node.Builder toProto(Versions.Node value) {
    var to = ListVersionsResponse.Node.newBuilder();
    if (value.parent() != Versions.Node.NO_PARENT) {
      to.setParent(value.parent());
    }
    value.guard().ifPresent(guard -> to.setGuard(guard.text()));
    return to.setStatus(ProtoCodec.toProto(value.status()))
        .setSinceMillis(value.sinceMillis())
        .setContentKey(value.contentKey())
        .setLinked(value.linked())
        .setHasSnapshots(value.hasSnapshots())
        .setHasSettings(value.hasSettings())
        .setTreeBytes(value.treeBytes())
        .setTreeEntries(value.treeEntries())
        .setEvictedMillis(value.evictedMillis());
  }

  public static Versions.Query toModel(ListVersionsRequest from) {
    return new Versions.Query(
        LISTING.toModel(from.getListing()),
        new FilePath(from.getPath()),
        from.getEntry(),
        from.getCursor(),
        Loops.map(from.getFilesList(), FileId::new));
  }

  public static Versions.Page toModel(ListVersionsResponse from) {
    return new Versions.Page(
        from.getItemsList().stream().map(VersionsCodec::toModel).toList(),
        from.hasNext() ? Optional.of(from.getNext()) : Optional.empty());
  }

  private static Versions.Item toModel(ListVersionsResponse.Item from) {
    return new Versions.Item(
        new Versions.Store(
            from.getEntry(),
            new FilePath(from.getRoot()),
            from.getUntilMillis(),
            from.getExpendable(),
            from.getOwn(),
            from.getKept()),
        optional(from.hasNode(), from.getNode(), VersionsCodec::toModel));
  }

  private static Versions.Node toModel(ListVersionsResponse.Node from) {
    return new Versions.Node(
        ProtoCodec.toModel(from.getStatus()),
        from.getSinceMillis(),
        from.getContentKey(),
        from.getLinked(),
        from.getHasSnapshots(),
        from.getHasSettings(),
        from.getTreeBytes(),
        from.getTreeEntries(),
        from.getEvictedMillis(),
        from.hasParent() ? from.getParent() : Versions.Node.NO_PARENT,
        from.hasGuard() ? Optional.of(new FilePath(from.getGuard())) : Optional.empty());
  }
}
