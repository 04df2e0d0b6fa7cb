package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.Changes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Loops;
import io.leasefs.proto.v1.ListChangesRequest;
import io.leasefs.proto.v1.ListChangesResponse;
import io.leasefs.proto.v1.RecordedChangeProto;
import java.util.Optional;

/** Converts the messages of {@link Changes}. */
public final class ChangesCodec {
  private static final EnumTable<Changes.Kind, RecordedChangeProto.Kind> KIND =
      new EnumTable<>(Changes.Kind.class, RecordedChangeProto.Kind.class, "KIND_");

  private ChangesCodec() {}

  public static ListChangesRequest toProto(Changes.Query value) {
    return ListChangesRequest.newBuilder()
        .setPath(value.path().text())
        .addAllIds(Loops.map(value.ids(), FileId::value))
        .setName(value.name())
        .setSinceMillis(value.sinceMillis())
        .setCommand(value.command())
        .setCursor(value.cursor())
        .build();
  }

  public static ListChangesResponse toProto(Changes.Page value) {
    var to = ListChangesResponse.newBuilder();
    value.changes().forEach(change -> to.addChanges(toProto(change)));
    value.next().ifPresent(to::setNext);
    return to.addAllHidden(Loops.map(value.hidden(), FileId::value))
        .addAllIncomplete(Loops.map(value.incomplete(), FileId::value))
        .build();
  }

  private static RecordedChangeProto.Builder toProto(Changes.Change value) {
    var to = RecordedChangeProto.newBuilder();
    value.from().ifPresent(name -> to.setFrom(toProto(name)));
    value.to().ifPresent(name -> to.setTo(toProto(name)));
    value.former().ifPresent(former -> to.setFormer(former.value()));
    return to.setPosition(value.position())
        .setMillis(value.millis())
        .setKind(KIND.toProto(value.kind()))
        .setFile(value.file().value())
        .setDirectory(value.directory())
        .setEntry(value.entry())
        .setCommand(value.command())
        .setPartial(value.partial())
        .setAccess(value.access());
  }

  private static RecordedChangeProto.Name.Builder toProto(Changes.Name value) {
    return RecordedChangeProto.Name.newBuilder()
        .setDirectory(value.directory().value())
        .setName(value.name());
  }

  public static Changes.Query toModel(ListChangesRequest from) {
    return new Changes.Query(
        new FilePath(from.getPath()),
        Loops.map(from.getIdsList(), FileId::new),
        from.getName(),
        from.getSinceMillis(),
        from.getCommand(),
        from.getCursor());
  }

  public static Changes.Page toModel(ListChangesResponse from) {
    return new Changes.Page(
        Loops.map(from.getChangesList(), ChangesCodec::toModel),
        Loops.map(from.getHiddenList(), FileId::new),
        Loops.map(from.getIncompleteList(), FileId::new),
        from.hasNext() ? Optional.of(from.getNext()) : Optional.empty());
  }

  private static Changes.Change toModel(RecordedChangeProto from) {
    return new Changes.Change(
        from.getPosition(),
        from.getMillis(),
        KIND.toModel(from.getKind()),
        new FileId(from.getFile()),
        from.getDirectory(),
        optional(from.hasFrom(), from.getFrom(), ChangesCodec::toModel),
        optional(from.hasTo(), from.getTo(), ChangesCodec::toModel),
        from.getEntry(),
        optional(from.hasFormer(), from.getFormer(), FileId::new),
        from.getCommand(),
        from.getPartial(),
        from.getAccess());
  }

  private static Changes.Name toModel(RecordedChangeProto.Name from) {
    return new Changes.Name(new FileId(from.getDirectory()), from.getName());
  }
}
