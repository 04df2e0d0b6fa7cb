package io.leasefs.csi.rpc;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.csi.mount.MountFlags;
import io.leasefs.csi.rpc.spec.CapacityRange;
import io.leasefs.csi.rpc.spec.VolumeCapability;
import io.leasefs.csi.rpc.spec.VolumeContentSource;
import io.leasefs.csi.volume.SizeRange;
import io.leasefs.csi.volume.VolumeStore;
import java.io.IOException;
import java.nio.file.Path;

/** Validates the fields of requests and converts them to values. */
final class RequestCodec {
  private RequestCodec() {}

  static String required(String field, String value) {
    require(field, !value.isEmpty());
    return value;
  }

  static void require(String field, boolean present) {
    if (!present) {
      throw invalid(field + " is missing");
    }
  }

  /** Returns the path as the kernel lists it, without accessing what may be mounted there. */
  static Path localPath(String field, String value) throws IOException {
    if (!required(field, value).startsWith("/") || value.contains("\0")) {
      throw invalid(field + " is not an absolute path");
    }
    Path path = Path.of(value).normalize();
    if (path.getParent() == null) {
      throw invalid(field + " cannot be the root directory");
    }
    return path.getParent().toFile().getCanonicalFile().toPath().resolve(path.getFileName());
  }

  /** Fails with INVALID_ARGUMENT unless the driver has the capability. */
  static MountFlags flags(VolumeCapability capability) {
    if (!capability.hasMount()) {
      throw invalid("the volume capability must be a mount", "use volumeMode: Filesystem");
    }
    boolean reader =
        switch (capability.getAccessMode().getMode()) {
          case SINGLE_NODE_READER_ONLY, MULTI_NODE_READER_ONLY -> true;
          case SINGLE_NODE_WRITER, MULTI_NODE_SINGLE_WRITER, MULTI_NODE_MULTI_WRITER -> false;
          case UNKNOWN, UNRECOGNIZED ->
              throw invalid("the access mode is missing or not supported");
        };
    return MountFlags.parse(capability.getMount().getMountFlagsList(), reader);
  }

  static SizeRange size(CapacityRange range) {
    return new SizeRange(range.getRequiredBytes(), range.getLimitBytes());
  }

  static VolumeStore.ContentSource source(VolumeContentSource source) {
    return switch (source.getTypeCase()) {
      case SNAPSHOT ->
          new VolumeStore.ContentSource(
              required("snapshot_id", source.getSnapshot().getSnapshotId()), true);
      case VOLUME ->
          new VolumeStore.ContentSource(
              required("volume_id", source.getVolume().getVolumeId()), false);
      case TYPE_NOT_SET -> throw invalid("the content source must be a volume or a snapshot");
    };
  }
}
