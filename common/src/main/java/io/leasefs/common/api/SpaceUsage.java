package io.leasefs.common.api;

import io.leasefs.proto.v1.FreedBytesProto;
import io.leasefs.proto.v1.SpaceShareProto;
import io.leasefs.proto.v1.StoredBytesProto;
import java.util.Locale;

/** The limits and sums of the messages from which the report on the disks is added up. */
@Internal
public final class SpaceUsage {
  /** The most chunks that a page of the master covers, and that a request may have measured. */
  public static final int PAGE_CHUNKS = 10_000;

  /**
   * The most files, directories and chunks together for which the usage of a tree includes the data
   * that it shares with the trash.
   */
  private static final int MAX_SEARCHED = 2_000;

  public static final SpaceShareProto NO_SHARE =
      SpaceShareProto.newBuilder()
          .setStored(StoredBytesProto.getDefaultInstance())
          .setFreed(FreedBytesProto.getDefaultInstance())
          .build();

  private SpaceUsage() {}

  /** Whether the master searches a tree of this size for data that it shares with the trash. */
  public static boolean isSearched(MasterApi.Usage tree) {
    return tree.files() + tree.folders() + tree.chunks() <= MAX_SEARCHED;
  }

  public static long total(StoredBytesProto stored) {
    return stored.getFiles() + stored.getSnapshots() + stored.getTrash() + stored.getOpen();
  }

  public static SpaceShareProto sum(SpaceShareProto one, SpaceShareProto other) {
    return SpaceShareProto.newBuilder()
        .setStored(sum(one.getStored(), other.getStored()))
        .setFreed(sum(one.getFreed(), other.getFreed()))
        .build();
  }

  private static StoredBytesProto sum(StoredBytesProto one, StoredBytesProto other) {
    return StoredBytesProto.newBuilder()
        .setFiles(one.getFiles() + other.getFiles())
        .setSnapshots(one.getSnapshots() + other.getSnapshots())
        .setTrash(one.getTrash() + other.getTrash())
        .setOpen(one.getOpen() + other.getOpen())
        .build();
  }

  private static FreedBytesProto sum(FreedBytesProto one, FreedBytesProto other) {
    return FreedBytesProto.newBuilder()
        .setFiles(one.getFiles() + other.getFiles())
        .setSnapshots(one.getSnapshots() + other.getSnapshots())
        .setTrash(one.getTrash() + other.getTrash())
        .setAll(one.getAll() + other.getAll())
        .build();
  }

  /** What the chunkservers store besides the content of files, snapshots and the trash. */
  @Internal
  public enum Overhead {
    CHECKSUMS("checksums and pack indexes"),
    JOURNALS("journals"),
    PACK_GARBAGE("deleted records in packs"),
    ROUNDING("partly used disk blocks"),
    AWAITING_DELETION("replicas that await deletion"),
    INCOMPLETE("unfinished copies and uploads"),
    STRIPE_REMNANTS("deleted data in stripes"),
    QUARANTINE("quarantine"),
    SERVER_FILES("reserves, logs and directories");

    private final String description;

    Overhead(String description) {
      this.description = description;
    }

    public String description() {
      return description;
    }

    /** Its name in JSON and on the wire. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
