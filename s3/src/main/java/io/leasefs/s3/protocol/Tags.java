package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The tags of an object or a bucket. */
public record Tags(SortedMap<String, String> values) {
  public static final Tags NONE = new Tags(Collections.emptySortedMap());
  public static final String HEADER = "x-amz-tagging";
  public static final int MAX_OF_OBJECT = 10;
  public static final int MAX_OF_BUCKET = 50;

  private static final int MAX_KEY_CHARS = 128;
  private static final int MAX_VALUE_CHARS = 256;

  public Tags {
    values.forEach(Tags::check);
  }

  private static void check(String key, String value) {
    if (key.isEmpty() || key.length() > MAX_KEY_CHARS || value.length() > MAX_VALUE_CHARS) {
      throw S3Error.INVALID_TAG.exception(
          "A tag's key has 1 to %d characters, and its value at most %d."
              .formatted(MAX_KEY_CHARS, MAX_VALUE_CHARS));
    }
    if (key.startsWith("aws:") || (key + value).chars().anyMatch(c -> c < ' ' || c >= 0xfffe)) {
      throw S3Error.INVALID_TAG.exception(
          "A tag cannot begin with 'aws:' or contain a control character.");
    }
  }

  /** Parses an object's tags in the form of a query string, which is also how they are stored. */
  public static Tags ofHeader(String header) {
    SortedMap<String, String> values;
    try {
      values = S3Request.parseQuery(new String(header.getBytes(ISO_8859_1), UTF_8));
    } catch (S3Exception malformed) {
      throw S3Error.INVALID_ARGUMENT.exception(
          HEADER + " must have the form a=1&b=2, in percent-encoded UTF-8 and with distinct keys.");
    }
    return limited(values, MAX_OF_OBJECT);
  }

  /** Parses a Tagging document. */
  public static Tags ofDocument(byte[] document, int limit) {
    XmlElement set =
        XmlElement.parse(document, "Tagging")
            .only("TagSet")
            .child("TagSet")
            .orElseThrow(() -> XmlElement.malformed("Tagging has no TagSet"));
    return of(set.only("Tag").children(), limit);
  }

  /** Parses Tag elements. */
  public static Tags of(List<XmlElement> tags, int limit) {
    SortedMap<String, String> values = new TreeMap<>();
    for (XmlElement tag : tags) {
      String key = tag.only("Key", "Value").value("Key").orElse("");
      if (values.put(key, tag.value("Value").orElse("")) != null) {
        throw S3Error.INVALID_TAG.exception("Two tags have the same key.");
      }
    }
    return limited(values, limit);
  }

  private static Tags limited(SortedMap<String, String> values, int limit) {
    if (values.size() > limit) {
      throw S3Error.INVALID_TAG.exception("At most " + limit + " tags are allowed here.");
    }
    return new Tags(values);
  }

  public boolean isEmpty() {
    return values.isEmpty();
  }

  public boolean containsAll(Tags others) {
    return values.entrySet().containsAll(others.values.entrySet());
  }

  /** The inverse of {@link #ofHeader}, in ASCII. */
  public String toHeader() {
    return values.entrySet().stream()
        .map(tag ->
            PercentEncoding.encode(tag.getKey()) + "=" + PercentEncoding.encode(tag.getValue()))
        .collect(Collectors.joining("&"));
  }

  public XmlWriter toDocument() {
    XmlWriter xml = new XmlWriter("Tagging").begin("TagSet");
    values.forEach((key, value) -> xml.begin("Tag").add("Key", key).add("Value", value).end());
    return xml;
  }
}
