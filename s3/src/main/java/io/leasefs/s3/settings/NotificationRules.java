package io.leasefs.s3.settings;

import static io.leasefs.s3.protocol.PercentEncoding.printable;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.XmlElement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/** A bucket's notification configuration: which events go to which of the operator's webhooks. */
public record NotificationRules(List<Rule> rules) {
  public static final String ROOT = "NotificationConfiguration";
  public static final NotificationRules NONE = new NotificationRules(List.of());
  private static final int MAX_RULES = 100;
  private static final int MAX_WEBHOOKS = 10;
  private static final int MAX_ID_CHARS = 255;
  private static final String SUFFIX = "Configuration";

  /** One Queue, Topic or CloudFunction configuration. */
  public record Rule(String id, String webhook, EventFilter filter) {}

  /** Fails with MalformedXML or InvalidArgument. */
  public static NotificationRules parse(byte[] document) {
    List<Rule> rules =
        XmlElement.parse(document, ROOT)
            .only("Queue" + SUFFIX, "Topic" + SUFFIX, "CloudFunction" + SUFFIX)
            .children()
            .stream()
            .map(NotificationRules::rule)
            .toList();
    NotificationRules parsed = new NotificationRules(rules);
    if (rules.size() > MAX_RULES || parsed.webhooks().size() > MAX_WEBHOOKS) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "A bucket has at most %d configurations, for %d webhooks."
              .formatted(MAX_RULES, MAX_WEBHOOKS));
    }
    if (rules.stream().map(Rule::id).distinct().count() < rules.size()
        || rules.stream().anyMatch(rule -> rule.id.length() > MAX_ID_CHARS)) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "Each Id must be unique, and have at most " + MAX_ID_CHARS + " characters.");
    }
    return parsed;
  }

  /** Gives an id to each configuration that has none. */
  public static XmlElement withIds(XmlElement root, Supplier<String> ids) {
    List<XmlElement> named = new ArrayList<>();
    for (XmlElement rule : root.children()) {
      List<XmlElement> parts = new ArrayList<>(rule.children());
      if (rule.value("Id").orElse("").isEmpty()) {
        parts.removeAll(rule.all("Id"));
        parts.addFirst(new XmlElement("Id", ids.get(), List.of()));
      }
      named.add(new XmlElement(rule.name(), rule.text(), parts));
    }
    return new XmlElement(root.name(), root.text(), named);
  }

  private static Rule rule(XmlElement rule) {
    String target = rule.name().replace(SUFFIX, "");
    rule.only("Id", "Event", "Filter", target);
    Map<String, String> affixes = new HashMap<>();
    for (XmlElement affix :
        rule.child("Filter")
            .flatMap(filter -> filter.only("S3Key").child("S3Key"))
            .map(key -> key.only("FilterRule").children())
            .orElse(List.of())) {
      String name = Ascii.toLowerCase(affix.onlyValues("Name", "Value").require("Name"));
      if (!name.matches("prefix|suffix") || affixes.put(name, affix.require("Value")) != null) {
        throw S3Error.INVALID_ARGUMENT.exception(
            "A filter has at most one rule named prefix, and one named suffix.");
      }
    }
    return new Rule(
        rule.value("Id").orElse(""),
        webhookOf(rule.value(target).orElse("")),
        EventFilter.of(
            rule.all("Event").stream().map(XmlElement::text).toList(),
            affixes.getOrDefault("prefix", ""),
            affixes.getOrDefault("suffix", "")));
  }

  /** MinIO's ARNs have the name in the place of the account, and Amazon's have it at the end. */
  private static String webhookOf(String arn) {
    if (!arn.matches("arn:[\\w-]+:(sqs|sns|lambda):[\\w-]*:[\\w-]*(:function)?:[\\w-]+")) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "'%s' is not the ARN of a webhook, such as arn:minio:sqs::NAME:webhook."
              .formatted(printable(arn)));
    }
    List<String> parts = Splitter.on(':').splitToList(arn);
    return parts.get(1).equals("minio") ? parts.get(4) : parts.getLast();
  }

  public Set<String> webhooks() {
    return new TreeSet<>(rules.stream().map(Rule::webhook).toList());
  }

  public List<Rule> of(String webhook) {
    return rules.stream().filter(rule -> rule.webhook.equals(webhook)).toList();
  }
}
