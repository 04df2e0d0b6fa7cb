package io.leasefs.s3.store;

import io.leasefs.common.model.NameOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One page of a bucket's multipart uploads, by key and then by age.
 *
 * @param nextKey the last key or prefix if the page is truncated; otherwise empty
 */
public record UploadListing(
    List<Upload> uploads, List<String> commonPrefixes, String nextKey, String nextId) {
  static UploadListing of(Stream<Upload> all, ObjectListing.Query query, String idMarker) {
    List<Upload> sorted =
        all.filter(upload -> upload.key().text().startsWith(query.prefix()))
            .sorted(
                Comparator.comparing((Upload upload) -> upload.key().text(), NameOrder::compare)
                    .thenComparing(Upload::id))
            .toList();
    List<Upload> uploads = new ArrayList<>();
    List<String> prefixes = new ArrayList<>();
    String lastKey = query.marker();
    String lastId = idMarker;
    for (Upload upload : sorted) {
      Optional<String> common = query.commonPrefix(upload.key().text());
      String item = common.orElse(upload.key().text());
      int order = NameOrder.compare(item, lastKey);
      if (order < 0
          || (order == 0
              && (lastId.isEmpty() || common.isPresent() || upload.id().compareTo(lastId) <= 0))) {
        continue;
      }
      if (uploads.size() + prefixes.size() == query.maxKeys()) {
        return new UploadListing(uploads, prefixes, lastKey, lastId);
      }
      common.ifPresentOrElse(prefixes::add, () -> uploads.add(upload));
      lastKey = item;
      lastId = common.isPresent() ? "" : upload.id();
    }
    return new UploadListing(uploads, prefixes, "", "");
  }
}
