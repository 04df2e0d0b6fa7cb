package io.leasefs.s3.protocol;

import com.google.common.escape.Escaper;
import com.google.common.net.PercentEscaper;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a notification reports. Whatever is null is unknown or does not apply.
 *
 * @param key a prefix if the event is a notice
 * @param position orders the events of one key
 */
public record ObjectEvent(
    EventType type,
    String key,
    Instant time,
    long position,
    @Nullable Long size,
    @Nullable String etag,
    @Nullable String versionId) {
  private static final Gson JSON = new GsonBuilder().disableHtmlEscaping().create();
  private static final Escaper KEY = new PercentEscaper("-._*/", /* plusForSpace= */ true);

  /** The events that are sent. */
  public enum EventType {
    PUT("ObjectCreated:Put"),
    DELETE("ObjectRemoved:Delete"),
    MARKER("ObjectRemoved:DeleteMarkerCreated"),
    /** Objects with a prefix may have been removed without an event of their own. */
    REMOVALS_MISSING("RemovalsMissing"),
    /** Likewise, because their changes are not on record. All that exist are reported next. */
    RESCAN("Rescan");

    private final String text;

    EventType(String text) {
      this.text = text;
    }

    /** Whether it is no event of Amazon's, but says that some may be missing. */
    public boolean isNotice() {
      return this == REMOVALS_MISSING || this == RESCAN;
    }

    /** Its name in a configuration. */
    public String label() {
      return "s3:" + text;
    }
  }

  @SuppressWarnings("unused") // Gson reads the components, and leaves out those that are null.
  private record Item(
      String key,
      @Nullable Long size,
      @Nullable String eTag,
      @Nullable String versionId,
      String sequencer) {}

  public static ObjectEvent notice(EventType type, String prefix, Instant time) {
    return new ObjectEvent(type, prefix, time, 0, null, null, null);
  }

  public ObjectEvent withoutVersion() {
    return new ObjectEvent(type, key, time, position, size, etag, null);
  }

  /** What a message says besides the event. */
  public record Source(String bucket, String owner, String region) {}

  /** Returns Amazon's message with this one record, on one line. */
  public String toJson(Source source, String configurationId) {
    return toJson(source, configurationId, type.text, KEY.escape(key));
  }

  /** Likewise for MinIO's clients that listen, which expect another name and a plain key. */
  public String toListenerJson(Source source) {
    return toJson(source, "", type.label(), key);
  }

  private String toJson(Source source, String configurationId, String name, String shownKey) {
    String when = Timestamps.exactXml(time);
    if (type.isNotice()) {
      return JSON.toJson(
          Map.of(
              "Service",
              "LeaseFS",
              "Event",
              type.text,
              "Time",
              when,
              "Bucket",
              source.bucket,
              "Prefix",
              shownKey,
              "Records",
              List.of()));
    }
    String sequencer = HexFormat.of().withUpperCase().toHexDigits(position);
    Map<String, Object> bucket =
        Map.of(
            "name",
            source.bucket,
            "ownerIdentity",
            Map.of("principalId", source.owner),
            "arn",
            "arn:aws:s3:::" + source.bucket);
    Map<String, Object> s3 =
        Map.of(
            "s3SchemaVersion",
            "1.0",
            "configurationId",
            configurationId,
            "bucket",
            bucket,
            "object",
            new Item(shownKey, size, etag, versionId, sequencer));
    // Amazon's parsers need the three objects about the request, of which a change knows nothing.
    Map<String, Object> record =
        Map.of(
            "eventVersion",
            "2.1",
            "eventSource",
            "aws:s3",
            "awsRegion",
            source.region,
            "eventTime",
            when,
            "eventName",
            name,
            "userIdentity",
            Map.of("principalId", ""),
            "requestParameters",
            Map.of("sourceIPAddress", ""),
            "responseElements",
            Map.of("x-amz-request-id", "", "x-amz-id-2", ""),
            "s3",
            s3);
    return JSON.toJson(Map.of("Records", List.of(record)));
  }
}
