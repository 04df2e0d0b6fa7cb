package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.Checksums;
import io.leasefs.common.model.FileId;
import io.leasefs.proto.v1.GetChecksumsRequest;
import io.leasefs.proto.v1.GetChecksumsResponse;
import java.util.Optional;

/** Converts the messages of {@link Checksums}. */
public final class ChecksumsCodec {
  private ChecksumsCodec() {}

  public static GetChecksumsRequest toProto(Checksums.Request value) {
    var to = GetChecksumsRequest.newBuilder();
    for (Checksums.Seen seen : value.files()) {
      to.addFilesBuilder()
          .setId(seen.file().value())
          .setChangedMillis(seen.changedMillis())
          .setContentVersion(seen.contentVersion());
    }
    return to.build();
  }

  public static GetChecksumsResponse toProto(Checksums.Page value) {
    var to = GetChecksumsResponse.newBuilder();
    for (Optional<Integer> checksum : value.checksums()) {
      GetChecksumsResponse.Checksum.Builder added = to.addChecksumsBuilder();
      checksum.ifPresent(added::setCrc32C);
    }
    return to.build();
  }

  public static Checksums.Request toModel(GetChecksumsRequest from) {
    return new Checksums.Request(
        from.getFilesList().stream()
            .map(file ->
                new Checksums.Seen(
                    new FileId(file.getId()), file.getChangedMillis(), file.getContentVersion()))
            .toList());
  }

  public static Checksums.Page toModel(GetChecksumsResponse from) {
    return new Checksums.Page(
        from.getChecksumsList().stream()
            .map(one -> one.hasCrc32C() ? Optional.of(one.getCrc32C()) : Optional.<Integer>empty())
            .toList());
  }
}
