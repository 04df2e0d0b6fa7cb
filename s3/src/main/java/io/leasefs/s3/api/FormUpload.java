package io.leasefs.s3.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.xml.XmlEscapers;
import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.auth.Authenticator;
import io.leasefs.s3.auth.Payload;
import io.leasefs.s3.form.FormPolicy;
import io.leasefs.s3.form.UploadForm;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.XmlWriter;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** PostObject: a form that has been checked against its policy, as the equivalent PUT. */
public final class FormUpload {
  private static final String FILE_NAME = "${filename}";
  private static final int MAX_INSERTED_CHARS = 64 << 10;
  private static final Pattern HEADER_NAME = Pattern.compile("[\\w.-]+");
  private static final Pattern REDIRECT =
      Pattern.compile("(?i)(https?://[!-~&&[^#]]{1,2048})(#[!-~]{0,1024})?");

  private final Map<String, String> fields;
  private final Optional<String> accessKey;
  private final S3Request put;

  /** Fails unless the form is unsigned, or its signature and its policy hold. */
  public FormUpload(S3Request post, UploadForm form, Authenticator authenticator, Instant now) {
    fields = withFileName(form);
    String key = fields.getOrDefault("key", "");
    if (key.isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.exception("The form needs the field 'key' before its file.");
    }
    fields.put("bucket", post.bucket());
    accessKey = authenticator.authenticateForm(fields);
    Optional<FormPolicy> policy =
        accessKey.map(_ -> FormPolicy.parse(fields.getOrDefault("policy", "")));
    policy.ifPresent(signed -> signed.check(fields, now));
    put =
        new S3Request(
            "PUT",
            "/" + PercentEncoding.encode(post.bucket()) + "/" + PercentEncoding.encodePath(key),
            Collections.emptySortedMap(),
            headers(post),
            "",
            form.file(
                policy.map(FormPolicy::minBytes).orElse(0L),
                policy.map(FormPolicy::maxBytes).orElse(Long.MAX_VALUE)));
  }

  /** Replaces the variable in every field. The policy applies to the result. */
  private static Map<String, String> withFileName(UploadForm form) {
    Map<String, String> fields = new TreeMap<>(form.fields());
    long inserted = 0;
    for (Map.Entry<String, String> field : fields.entrySet()) {
      List<String> pieces = Splitter.on(FILE_NAME).splitToList(field.getValue());
      if (pieces.size() > 1) {
        String name =
            switch (field.getKey()) {
              case "tagging" -> XmlEscapers.xmlContentEscaper().escape(form.fileName());
              case "success_action_redirect", "redirect" -> PercentEncoding.encode(form.fileName());
              default -> form.fileName();
            };
        inserted += (pieces.size() - 1L) * name.length();
        if (inserted > MAX_INSERTED_CHARS) {
          throw S3Error.MAX_POST_PRE_DATA_LENGTH_EXCEEDED_ERROR.exception(
              "The form's fields are too long once " + FILE_NAME + " is replaced.");
        }
        field.setValue(String.join(name, pieces));
      }
    }
    return fields;
  }

  /** Takes nothing that is stored from the headers of the POST, which its policy does not cover. */
  private SortedMap<String, String> headers(S3Request post) {
    SortedMap<String, String> headers = new TreeMap<>(post.headersUnder(S3Call.EXPECTED_OWNER));
    fields.forEach((name, value) -> {
      if (name.equals("tagging")) {
        headers.put(
            Tags.HEADER, Tags.ofDocument(value.getBytes(UTF_8), Tags.MAX_OF_OBJECT).toHeader());
      } else if (name.equals("acl")) {
        headers.put("x-amz-acl", value);
      } else if (name.startsWith(S3Request.AMZ)
          || name.equals("content-md5")
          || ObjectHeaders.CONTENT.contains(name)) {
        if (!HEADER_NAME.matcher(name).matches()) {
          throw S3Error.INVALID_ARGUMENT.exception(
              "'" + PercentEncoding.printable(name) + "' is not a valid header name.");
        }
        headers.put(name, S3Request.headerValue(name, value));
      }
    });
    headers.put("transfer-encoding", "chunked");
    return headers;
  }

  /** The key that signed the form, if any. */
  public Optional<String> accessKey() {
    return accessKey;
  }

  /** Stores the file, and answers as the form asks. Takes the URL to which it was posted. */
  public S3Response execute(
      Authorizer access, Encryption encryption, NotificationOperations notifications, String url) {
    try (S3Response stored =
        S3Call.execute(
            Operation.PUT_OBJECT,
            put,
            Payload.unsigned(put),
            access,
            encryption,
            notifications,
            "")) {
      String etag = stored.headers().getOrDefault("ETag", "");
      String location =
          url + (url.endsWith("/") ? "" : "/") + PercentEncoding.encodePath(put.key());
      S3Response response =
          redirect(etag).orElseGet(() -> status(location, etag).header("Location", location));
      stored.headers().forEach(response::header);
      return response;
    }
  }

  private Optional<S3Response> redirect(String etag) {
    Matcher url =
        REDIRECT.matcher(
            fields.getOrDefault("success_action_redirect", fields.getOrDefault("redirect", "")));
    if (!url.matches()) {
      return Optional.empty();
    }
    String location =
        "%s%sbucket=%s&key=%s&etag=%s%s"
            .formatted(
                url.group(1),
                url.group(1).contains("?") ? "&" : "?",
                PercentEncoding.encode(put.bucket()),
                PercentEncoding.encode(put.key()),
                PercentEncoding.encode(etag),
                Objects.requireNonNullElse(url.group(2), ""));
    return Optional.of(new S3Response(303).header("Location", location));
  }

  private S3Response status(String location, String etag) {
    return switch (fields.getOrDefault("success_action_status", "")) {
      case "200" -> S3Response.ok();
      case "201" ->
          new S3Response(201)
              .xml(
                  XmlWriter.withoutNamespace("PostResponse")
                      .add("Location", location)
                      .add("Bucket", put.bucket())
                      .add("Key", put.key())
                      .add("ETag", etag));
      default -> S3Response.noContent();
    };
  }
}
