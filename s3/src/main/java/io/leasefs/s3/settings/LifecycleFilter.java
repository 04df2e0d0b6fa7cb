package io.leasefs.s3.settings;

import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.XmlElement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Selects the objects of a lifecycle rule.
 *
 * @param largerThan -1 for no limit
 * @param smallerThan {@link Long#MAX_VALUE} for no limit
 */
record LifecycleFilter(String prefix, Tags tags, long largerThan, long smallerThan) {
  private static final String LARGER = "ObjectSizeGreaterThan";
  private static final String SMALLER = "ObjectSizeLessThan";

  /** Reads a rule's Filter, or its older element Prefix. With neither, it selects everything. */
  static LifecycleFilter of(XmlElement rule) {
    Optional<XmlElement> filter = rule.child("Filter");
    if (filter.isPresent() && !rule.value("Prefix").orElse("").isEmpty()) {
      throw XmlElement.malformed("a Rule cannot have both a Filter and a Prefix");
    }
    filter.ifPresent(xml -> xml.only("And", "Prefix", "Tag", LARGER, SMALLER));
    // The tests beside an And, which Amazon refuses, count like those inside it.
    List<XmlElement> tests = new ArrayList<>(filter.isPresent() ? List.of() : rule.all("Prefix"));
    for (XmlElement test : filter.map(XmlElement::children).orElse(List.of())) {
      tests.addAll(
          test.name().equals("And")
              ? test.only("Prefix", "Tag", LARGER, SMALLER).children()
              : List.of(test));
    }
    XmlElement all = new XmlElement("Filter", "", tests);
    LifecycleFilter parsed =
        new LifecycleFilter(
            all.value("Prefix").orElse(""),
            Tags.of(all.all("Tag"), Tags.MAX_OF_OBJECT),
            all.number(LARGER, 0, Long.MAX_VALUE).orElse(-1L),
            all.number(SMALLER, 1, Long.MAX_VALUE).orElse(Long.MAX_VALUE));
    if (parsed.largerThan >= parsed.smallerThan) {
      throw S3Error.INVALID_ARGUMENT.exception(LARGER + " must be less than " + SMALLER + ".");
    }
    return parsed;
  }

  boolean matches(String key, long size, Tags present) {
    return key.startsWith(prefix)
        && size > largerThan
        && size < smallerThan
        && present.containsAll(tags);
  }

  boolean testsOnlyTheKey() {
    return tags.isEmpty() && largerThan < 0 && smallerThan == Long.MAX_VALUE;
  }
}
