package io.leasefs.s3.store;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.Checksums;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Gives files that were not written through S3 an ETag that a mirror's copy has too.
 *
 * <p>It follows from the checksum, the length and the modification time. The time is included
 * because CRC32C alone cannot tell apart files whose pages end with their own CRC32C. A file whose
 * checksum the master does not give keeps the ETag that follows from its id.
 */
final class ContentEtags {
  private ContentEtags() {}

  /** Takes no request if the file's layout is leased. */
  static StoredObject apply(LeaseFs fs, StoredObject object) {
    return Optional.of(object.status())
        .filter(ContentEtags::needsChecksum)
        .flatMap(InternalAccess.leased(fs)::checksum)
        .map(object::withChecksum)
        .orElseGet(() -> apply(fs, List.of(object)).getFirst());
  }

  /** Takes one request for a page of a listing, unless its files have very many chunks. */
  static List<StoredObject> apply(LeaseFs fs, List<StoredObject> objects) {
    List<StoredObject> result = new ArrayList<>(objects);
    List<Integer> wanted =
        IntStream.range(0, objects.size())
            .filter(i -> needsChecksum(objects.get(i).status()))
            .boxed()
            .toList();
    List<Optional<Integer>> checksums =
        checksums(
            fs, wanted.stream().map(i -> Checksums.Seen.of(objects.get(i).status())).toList());
    for (int i = 0; i < checksums.size(); i++) {
      int index = wanted.get(i);
      checksums.get(i).ifPresent(crc -> result.set(index, objects.get(index).withChecksum(crc)));
    }
    return result;
  }

  private static boolean needsChecksum(FileStatus status) {
    return !status.isDirectory()
        && status.details().contentVersion() != FileDetails.UNSETTLED
        && S3Attributes.metadata(status).isEmpty();
  }

  private static List<Optional<Integer>> checksums(LeaseFs fs, List<Checksums.Seen> files) {
    List<Optional<Integer>> checksums = new ArrayList<>();
    while (checksums.size() < files.size()) {
      var request = new Checksums.Request(files.subList(checksums.size(), files.size()));
      Checksums.Page page =
          LeaseFs.join(
              InternalAccess.files(fs)
                  .router()
                  .ask("the checksums of files", master -> master.checksums(request)));
      if (!checksums.addAll(page.checksums())) {
        break;
      }
    }
    return checksums;
  }
}
