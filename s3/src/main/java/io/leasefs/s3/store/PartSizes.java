package io.leasefs.s3.store;

import com.google.common.base.Splitter;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Error;
import java.util.ArrayList;
import java.util.List;

/**
 * The sizes of a multipart object's parts, as runs such as {@code 8388608*3,100*1}.
 *
 * @param text empty if the object has no parts, or {@code ?} if the runs are too many to store
 */
public record PartSizes(String text) {
  static final PartSizes NONE = new PartSizes("");
  private static final String UNKNOWN = "?";
  private static final int MAX_CHARS = 2048;

  static PartSizes of(List<Long> sizes) {
    List<String> runs = new ArrayList<>();
    int start = 0;
    for (int end = 1; end <= sizes.size(); end++) {
      if (end == sizes.size() || !sizes.get(end).equals(sizes.get(start))) {
        runs.add(sizes.get(start) + "*" + (end - start));
        start = end;
      }
    }
    String text = String.join(",", runs);
    return new PartSizes(text.length() > MAX_CHARS ? UNKNOWN : text);
  }

  /** Returns the range of each part; none for an object that was not uploaded in parts. */
  public List<ByteRange> ranges() {
    if (text.equals(UNKNOWN)) {
      throw S3Error.NOT_IMPLEMENTED.exception(
          "The parts of this object have too many different sizes. Read it by range.");
    }
    List<ByteRange> ranges = new ArrayList<>();
    long offset = 0;
    for (String run : Splitter.on(',').omitEmptyStrings().split(text)) {
      int star = run.indexOf('*');
      long size = Long.parseLong(run.substring(0, star));
      for (int left = Integer.parseInt(run.substring(star + 1));
          left > 0 && ranges.size() < MultipartUploads.MAX_PARTS;
          left--) {
        ranges.add(new ByteRange(offset, size));
        offset += size;
      }
    }
    return ranges;
  }
}
