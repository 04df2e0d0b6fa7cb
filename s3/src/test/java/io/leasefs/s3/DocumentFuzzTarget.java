package io.leasefs.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.s3.form.FormPolicy;
import io.leasefs.s3.form.UploadForm;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.policy.BucketPolicy;
import io.leasefs.s3.policy.ConditionKey;
import io.leasefs.s3.policy.PolicyRequest;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.StrictJson;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import io.leasefs.s3.settings.CorsRules;
import io.leasefs.s3.settings.LifecycleRules;
import io.leasefs.s3.settings.PublicAccessBlock;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The documents of bucket settings, tags and forms. The first byte selects the parser. */
public final class DocumentFuzzTarget implements Supplier<List<byte[]>>, Consumer<byte[]> {
  private static final String TAG = "<Tag><Key>k</Key><Value>v</Value></Tag>";
  private static final String FORM_POLICY =
      """
      {"expiration": "2030-01-01T00:00:00.000Z", "conditions": [{"bucket": "b"},
       ["starts-with", "$key", "\\$a"], ["eq", "$acl", ""], ["content-length-range", 1, 9]]}\
      """;

  private record Parser(String sample, Consumer<byte[]> parse) {}

  private final List<Parser> parsers =
      List.of(
          new Parser(
              """
              {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"AWS": ["*", "k"]},
               "Action": ["s3:Get*", "s3:ListBucket"], "Resource": ["arn:aws:s3:::b", "arn:aws:s3:::b/a?*"],
               "Condition": {"IpAddress": {"aws:SourceIp": ["192.0.2.0/24", "::1"]}, "Null": {"aws:Referer": true},
               "StringLikeIfExists": {"s3:prefix": "${aws:username}*", "s3:ExistingObjectTag/k": "v"},
               "ForAllValues:DateLessThan": {"aws:CurrentTime": "2030-01-01"}}},
               {"Effect": "Deny", "NotPrincipal": {"AWS": "k"}, "NotAction": "s3:Put*", "NotResource": "*"}]}\
              """,
              DocumentFuzzTarget::policy),
          new Parser(
              """
              <CORSConfiguration><CORSRule><AllowedOrigin>https://*</AllowedOrigin><AllowedMethod>PUT</AllowedMethod>
              <AllowedHeader>*</AllowedHeader><ExposeHeader>ETag</ExposeHeader><MaxAgeSeconds>1</MaxAgeSeconds>
              </CORSRule></CORSConfiguration>\
              """,
              DocumentFuzzTarget::cors),
          new Parser(
              """
              <LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><And><Prefix>a</Prefix>%s
              <ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter><Expiration><Date>2030-01-01T00:00:00Z</Date>
              </Expiration></Rule><Rule><ID>i</ID><Status>Enabled</Status><Prefix/><Expiration><Days>1</Days></Expiration>
              <AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation>
              </AbortIncompleteMultipartUpload></Rule></LifecycleConfiguration>\
              """
                  .formatted(TAG),
              DocumentFuzzTarget::lifecycle),
          new Parser(
              "<PublicAccessBlockConfiguration><BlockPublicPolicy>true</BlockPublicPolicy></PublicAccessBlockConfiguration>",
              PublicAccessBlock::parse),
          new Parser(
              "<Tagging><TagSet>" + TAG + "</TagSet></Tagging>",
              input -> roundTrip(Tags.ofDocument(input, Tags.MAX_OF_OBJECT))),
          new Parser(
              "a=b&c%20=%C3%BC&d",
              input -> roundTrip(Tags.ofHeader(new String(input, ISO_8859_1)))),
          new Parser(
              FORM_POLICY,
              input ->
                  FormPolicy.parse(Base64.getEncoder().encodeToString(input))
                      .check(Map.of("bucket", "b", "key", "$a"), Instant.EPOCH)),
          new Parser(
              new String(Forms.body("a.txt", "text".getBytes(UTF_8), List.of("key", "a")), UTF_8),
              DocumentFuzzTarget::form));

  @Override
  public List<byte[]> get() {
    List<byte[]> seeds = new ArrayList<>();
    for (Parser parser : parsers) {
      parser.parse().accept(parser.sample().getBytes(UTF_8));
      seeds.add(((char) seeds.size() + parser.sample()).getBytes(UTF_8));
    }
    return seeds;
  }

  @Override
  public void accept(byte[] input) {
    try {
      parsers
          .get((input[0] & 0xff) % parsers.size())
          .parse()
          .accept(Arrays.copyOfRange(input, 1, input.length));
    } catch (S3Exception refused) {
      if (refused.error().status() >= 500) {
        throw new AssertionError(refused);
      }
    }
  }

  private static void policy(byte[] input) {
    BucketPolicy policy = BucketPolicy.parse(StrictJson.text(input, S3Error.MALFORMED_POLICY), "b");
    Map<ConditionKey, String> facts =
        Map.of(ConditionKey.SOURCE_IP, "192.0.2.1", ConditionKey.PREFIX, "a");
    var _ = policy.isPublic();
    for (Action action : List.of(Action.GET_OBJECT, Action.LIST_BUCKET, Action.PUT_BUCKET_POLICY)) {
      if (policy.decide(new PolicyRequest("k", action, "ab", facts)) == BucketPolicy.Decision.ALLOW
          && !action.isGrantable()) {
        throw new AssertionError("a policy allows " + action);
      }
    }
  }

  private static void cors(byte[] input) {
    SortedMap<String, String> headers =
        new TreeMap<>(Map.of("origin", "https://a", "access-control-request-method", "PUT"));
    S3Response answer =
        CorsRules.parse(XmlElement.parse(input, CorsRules.ROOT).toDocument())
            .preflight(
                new S3Request(
                    "OPTIONS", "/b", new TreeMap<>(), headers, "", InputStream.nullInputStream()));
    if (answer.headers().toString().chars().anyMatch(c -> c < ' ' || c > '~')) {
      throw new AssertionError("invalid headers: " + answer.headers());
    }
  }

  private static void lifecycle(byte[] input) {
    LifecycleRules rules =
        LifecycleRules.parse(LifecycleRules.withIds(input, () -> "").toDocument());
    var _ =
        rules
            .ofObject("a", 1, Tags.ofHeader("k=v"), 1)
            .map(expiry -> Timestamps.http(expiry.millis()));
    var _ = rules.ofUpload("a", 1);
    var _ = rules.objectPrefixes();
  }

  private static void roundTrip(Tags tags) {
    try {
      if (!Tags.ofHeader(tags.toHeader()).equals(tags)
          || !Tags.ofDocument(tags.toDocument().finish(), Tags.MAX_OF_OBJECT).equals(tags)) {
        throw new AssertionError("changed by encoding: " + tags);
      }
    } catch (S3Exception e) {
      throw new AssertionError("refused after encoding: " + tags, e);
    }
  }

  private static void form(byte[] input) {
    try {
      UploadForm form =
          UploadForm.read(Forms.TYPE, UploadFormTest.inPieces(input, 1 + input.length % 97));
      if (form.file(0, Long.MAX_VALUE).readAllBytes().length + form.fileName().length()
          > input.length) {
        throw new AssertionError("the file is larger than its form");
      }
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
