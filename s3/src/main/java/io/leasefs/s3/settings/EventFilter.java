package io.leasefs.s3.settings;

import static io.leasefs.s3.protocol.PercentEncoding.printable;

import io.leasefs.s3.protocol.ObjectEvent;
import io.leasefs.s3.protocol.ObjectEvent.EventType;
import io.leasefs.s3.protocol.S3Error;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Selects events by their type and key. */
public record EventFilter(Set<EventType> types, String prefix, String suffix) {
  /**
   * Fails with InvalidArgument if a name is unknown. A change does not say which request has made
   * it, so a name for one kind of request is accepted only with the name that is sent for it.
   */
  public static EventFilter of(List<String> names, String prefix, String suffix) {
    Set<EventType> types = EnumSet.noneOf(EventType.class);
    for (EventType type : List.of(EventType.PUT, EventType.DELETE, EventType.MARKER)) {
      if (names.contains(type.label()) || names.contains(type.label().replaceAll("\\w+$", "*"))) {
        types.add(type);
      }
    }
    for (String name : names) {
      for (EventType sent : sentFor(name)) {
        if (!types.contains(sent)) {
          throw S3Error.INVALID_ARGUMENT.exception(
              "%s is reported as %s. Name that event too.".formatted(name, sent.label()));
        }
      }
    }
    if (types.isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "Name an event of s3:ObjectCreated or s3:ObjectRemoved. Reads are not reported.");
    }
    return new EventFilter(types, prefix, suffix);
  }

  private static List<EventType> sentFor(String name) {
    return switch (name) {
      case "s3:ObjectCreated:*",
          "s3:ObjectCreated:Put",
          "s3:ObjectCreated:Post",
          "s3:ObjectCreated:Copy",
          "s3:ObjectCreated:CompleteMultipartUpload" ->
          List.of(EventType.PUT);
      case "s3:ObjectRemoved:*", "s3:LifecycleExpiration:*" ->
          List.of(EventType.DELETE, EventType.MARKER);
      case "s3:ObjectRemoved:Delete", "s3:LifecycleExpiration:Delete" -> List.of(EventType.DELETE);
      case "s3:ObjectRemoved:DeleteMarkerCreated", "s3:LifecycleExpiration:DeleteMarkerCreated" ->
          List.of(EventType.MARKER);
      // mc asks for this by default.
      case "s3:ObjectAccessed:*" -> List.of();
      default ->
          throw S3Error.INVALID_ARGUMENT.exception(
              "The event '%s' is not supported. Use s3:ObjectCreated:* or s3:ObjectRemoved:*."
                  .formatted(printable(name)));
    };
  }

  /** Whether it may select an event of this key or, after a slash, of a key below it. */
  public boolean reaches(String key) {
    return (key.isEmpty() || key.endsWith("/"))
        ? key.startsWith(prefix) || prefix.startsWith(key)
        : key.startsWith(prefix) && key.endsWith(suffix);
  }

  public boolean selects(ObjectEvent event) {
    return reaches(event.key())
        && switch (event.type()) {
          case PUT, DELETE, MARKER -> types.contains(event.type());
          case REMOVALS_MISSING, RESCAN ->
              types.contains(EventType.DELETE) || types.contains(EventType.MARKER);
        };
  }
}
