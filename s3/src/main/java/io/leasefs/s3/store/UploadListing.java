package io.leasefs.s3.store;

import io.leasefs.common.model.NameOrder;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;

/**
 * One page of a bucket's multipart uploads, by key and then by age.
 *
 * @param nextKey the last key or prefix if the page is truncated; otherwise empty
 */
public record UploadListing(
    List<Upload> uploads, List<String> commonPrefixes, String nextKey, String nextId) {
  /** An upload, or a common prefix, which has no id. */
  private record Item(String key, String id) implements Comparable<Item> {
    @Override
    public int compareTo(Item other) {
      int order = NameOrder.compare(key, other.key);
      return order != 0 ? order : id.compareTo(other.id);
    }
  }

  /** Takes the uploads in any order, and keeps only one more than a page of them in memory. */
  static UploadListing of(Iterator<Upload> all, ObjectListing.Query query, String idMarker) {
    Item marker = new Item(query.marker(), idMarker);
    TreeMap<Item, Upload> page = new TreeMap<>();
    while (all.hasNext()) {
      Upload upload = all.next();
      String key = upload.key().text();
      if (!key.startsWith(query.prefix())) {
        continue;
      }
      Item item =
          query
              .commonPrefix(key)
              .map(common -> new Item(common, ""))
              .orElse(new Item(key, upload.id()));
      // Without an id, the marker stands for all uploads of its key.
      if (item.compareTo(marker) > 0 && !(idMarker.isEmpty() && item.key.equals(marker.key))) {
        page.put(item, upload);
      }
      if (page.size() > query.maxKeys() + 1) {
        page.pollLastEntry();
      }
    }
    Item next = new Item("", "");
    if (page.size() > query.maxKeys()) {
      page.pollLastEntry();
      next = page.isEmpty() ? marker : page.lastKey();
    }
    List<Upload> uploads = new ArrayList<>();
    List<String> prefixes = new ArrayList<>();
    page.forEach((item, upload) -> {
      if (item.id.isEmpty()) {
        prefixes.add(item.key);
      } else {
        uploads.add(upload);
      }
    });
    return new UploadListing(uploads, prefixes, next.key, next.id);
  }
}
