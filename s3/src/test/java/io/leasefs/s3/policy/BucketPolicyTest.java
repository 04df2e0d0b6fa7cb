package io.leasefs.s3.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.s3.policy.BucketPolicy.Decision;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BucketPolicyTest {
  private static final String READ =
      "'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/*'";

  @Test
  void aDenialWinsWhereverItStands() {
    String allow = "{'Effect': 'Allow', " + READ + "}";
    String deny =
        "{'Effect': 'Deny', 'Principal': {'AWS': 'arn:aws:iam:::user/k'}, 'Action': 's3:get*', 'Resource': 'ARN/p?iv*'}";
    for (BucketPolicy policy : List.of(parse(allow + "," + deny), parse(deny + "," + allow))) {
      assertThat(decide(policy, "k", Action.GET_OBJECT, "private")).isEqualTo(Decision.DENY);
      assertThat(decide(policy, "k", Action.GET_OBJECT, "public")).isEqualTo(Decision.ALLOW);
      assertThat(decide(policy, "", Action.GET_OBJECT, "private")).isEqualTo(Decision.ALLOW);
      assertThat(decide(policy, "k", Action.PUT_OBJECT, "private")).isEqualTo(Decision.NONE);
    }
  }

  @Test
  void aDenialCoversTheOtherWaysToTheSameData() {
    BucketPolicy policy =
        parse(
            "{'Effect': 'Deny', 'NotPrincipal': {'AWS': 'k'}, 'Action': 's3:GetObject', 'NotResource': 'ARN/open/*'}");
    for (Action action :
        List.of(Action.GET_OBJECT, Action.GET_OBJECT_VERSION, Action.GET_OBJECT_ATTRIBUTES)) {
      assertThat(decide(policy, "", action, "a")).isEqualTo(Decision.DENY);
      assertThat(decide(policy, "k", action, "a")).isEqualTo(Decision.NONE);
      assertThat(decide(policy, "j", action, "open/a")).isEqualTo(Decision.NONE);
      assertThat(decide(policy, "j", action, "open/.snapshot/old/a")).isEqualTo(Decision.DENY);
    }
  }

  @Test
  void aStoredPolicyMayHaveAStatementThatNeverMatches() {
    String document =
        """
        {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObjectRetention",
          "Resource": "arn:aws:s3:::data"}}\
        """;

    assertThatThrownBy(() -> BucketPolicy.parse(document, "data")).isInstanceOf(S3Exception.class);
    assertThat(
            decide(BucketPolicy.parseStored(document, "data", false), "k", Action.GET_OBJECT, "a"))
        .isEqualTo(Decision.NONE);
  }

  @Test
  void aWildcardAllowsNeitherControlNorSnapshots() {
    BucketPolicy policy =
        parse("{'Effect': 'Allow', 'Principal': '*', 'Action': '*', 'Resource': '*'}");
    assertThat(decide(policy, "k", Action.LIST_BUCKET, "")).isEqualTo(Decision.ALLOW);
    assertThat(decide(policy, "k", Action.PUT_BUCKET_POLICY, "")).isEqualTo(Decision.NONE);
    assertThat(decide(policy, "k", Action.GET_OBJECT, ".snapshot/old/a")).isEqualTo(Decision.NONE);
    assertThat(
            policy.decide(
                new PolicyRequest(
                    "", Action.LIST_BUCKET, "", Map.of(ConditionKey.PREFIX, "a/.snapshot/"))))
        .isEqualTo(Decision.NONE);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'IpAddress': {'aws:SourceIp': '192.0.2.0/25'} | ALLOW | false
          'IpAddress': {'aws:SourceIp': ['192.0.2.128/25', '2001:db8::/32']} | NONE | false
          'IpAddress': {'aws:SourceIp': '0.0.0.0/0'} | ALLOW | true
          'NotIpAddress': {'aws:sourceip': '192.0.2.7'} | NONE | true
          'Bool': {'aws:SecureTransport': true} | NONE | true
          'StringLike': {'aws:UserAgent': 'cu*'} | ALLOW | true
          'StringEquals': {'aws:UserAgent': 'cu*'} | NONE | true
          'StringEqualsIgnoreCase': {'aws:UserAgent': 'CURL'} | ALLOW | true
          'StringNotEquals': {'aws:UserAgent': ['wget', 'curl']} | NONE | true
          'StringLike': {'aws:UserAgent': '*', 'aws:Referer': '*'} | NONE | true
          'StringLikeIfExists': {'aws:Referer': 'a'} | ALLOW | true
          'StringNotLike': {'aws:Referer': 'a'} | ALLOW | true
          'Bool': {'aws:SecureTransport': 'False'} | ALLOW | true
          'DateLessThan': {'aws:CurrentTime': '1970-01-02T01:00:00+01:00'} | NONE | true
          'DateGreaterThanEquals': {'aws:CurrentTime': '1970-01-02'} | ALLOW | true
          'NumericLessThan': {'aws:CurrentTime': 100000} | ALLOW | true
          'ForAllValues:StringEquals': {'s3:RequestObjectTagKeys': 'a'} | ALLOW | true
          'ForAnyValue:StringNotEquals': {'s3:RequestObjectTagKeys': 'a'} | NONE | true
          'StringEquals': {'aws:PrincipalType': 'User'} | NONE | true
          'Null': {'aws:Referer': 'true', 'aws:UserAgent': 'false'} | ALLOW | true
          """)
  void conditionsAreEnforced(String condition, Decision expected, boolean isPublic) {
    BucketPolicy policy =
        parse("{'Effect': 'Allow', " + READ + ", 'Condition': {" + condition + "}}");
    Map<ConditionKey, String> facts =
        Map.of(
            ConditionKey.SOURCE_IP,
            "192.0.2.7",
            ConditionKey.CURRENT_TIME,
            "86400",
            ConditionKey.SECURE_TRANSPORT,
            "false",
            ConditionKey.USER_AGENT,
            "curl");
    assertThat(policy.decide(new PolicyRequest("", Action.GET_OBJECT, "a", facts)))
        .isEqualTo(expected);
    assertThat(policy.isPublic()).isEqualTo(isPublic);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        READ + ", 'Condition': {'StringEquals': {'s3:ExistingObjectTag/': 'b'}}",
        READ + ", 'Condition': {'DateLessThan': {'aws:CurrentTime': 'tomorrow'}}",
        READ + ", 'Condition': {'ForSomeValues:StringLike': {'aws:Referer': 'a'}}",
        READ + ", 'Condition': {'Unknown': {}}",
        READ + ", 'Condition': {'StringEquals': {'aws:SourceIp': '192.0.2.0/24'}}",
        READ + ", 'Condition': {'IpAddress': {'aws:SourceIp': '192.0.2.0/33'}}",
        READ + ", 'Condition': {'StringEquals': {'s3:prefix': 'a'}}",
        READ + ", 'Condition': {'StringEquals': {'aws:Referer': []}}",
        READ + ", 'Condition': {'Bool': {'aws:SecureTransport': 'true'}}, 'Condition': {}",
        READ + ", 'Conditions': {}",
        READ + ", 'Condition': null",
        READ + ", 'NotAction': 's3:PutObject'",
        "'NotPrincipal': {'AWS': 'k'}, 'Action': 's3:GetObject', 'Resource': 'ARN/*'",
        "'Principal': {'Service': 'a'}, 'Action': 's3:GetObject', 'Resource': 'ARN/*'",
        "'Principal': {'AWS': 'arn:aws:iam::1:root'}, 'Action': 's3:GetObject', 'Resource': 'ARN/*'",
        "'Principal': '*', 'Action': 's3:GetObjects', 'Resource': 'ARN/*'",
        "'Principal': '*', 'Action': 's3:PutBucketPolicy', 'Resource': 'ARN/*'",
        "'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN'",
        "'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN-other/*'",
        "'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'ARN/${jwt:sub}/*'"
      })
  void whatWouldNotBeEnforcedIsRefused(String elements) {
    assertThatThrownBy(() -> parse("{'Effect': 'Allow', " + elements + "}"))
        .isInstanceOfSatisfying(
            S3Exception.class, e -> assertThat(e.error()).isEqualTo(S3Error.MALFORMED_POLICY));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PutBucketVersioning",
        "Replicate*",
        "GetAccessPointPolicy",
        "PutBucketPolicy",
        "ListAllMyBuckets"
      })
  void anActionThatCannotBeGrantedIsAcceptedAndAllowsNothing(String name) {
    BucketPolicy policy =
        parse(
            "{'Effect': 'Allow', 'Principal': '*', 'Action': 's3:" + name + "', 'Resource': '*'}");
    assertThat(Action.values())
        .allMatch(action -> decide(policy, "k", action, "") == Decision.NONE);
  }

  @Test
  void aPolicyMayHaveNoStatements() {
    assertThat(decide(parse(""), "k", Action.GET_OBJECT, "a")).isEqualTo(Decision.NONE);
  }

  @Test
  void theUserNameIsTheAccessKey() {
    BucketPolicy policy =
        parse("{'Effect': 'Allow', " + READ.replace("ARN/", "ARN/${aws:username}-") + "}");
    assertThat(decide(policy, "k", Action.GET_OBJECT, "k-a")).isEqualTo(Decision.ALLOW);
    assertThat(decide(policy, "j", Action.GET_OBJECT, "k-a")).isEqualTo(Decision.NONE);
    assertThat(List.of("-a", "${aws:username}-a"))
        .allMatch(key -> decide(policy, "", Action.GET_OBJECT, key) == Decision.NONE);
  }

  @Test
  void aConditionOnTheUserNameSinglesAKeyOut() {
    BucketPolicy policy =
        parse(
            "{'Effect': 'Deny', "
                + READ
                + ", 'Condition': {'StringEquals': {'aws:username': 'k'}}}");
    assertThat(List.of("j", "k")).filteredOn(policy::restricts).containsExactly("k");
    assertThat(List.of("j", "k")).filteredOn(policy::deniesByName).containsExactly("k");
  }

  @Test
  void aSyntaxErrorHasItsPosition() {
    assertThatThrownBy(() -> parse("\n{'a': 1,}"))
        .hasMessageContaining("syntax error near line 2, column 9.");
    assertThatThrownBy(() -> parse("\n\n{'a': 1, 'a': 2}"))
        .hasMessageContaining("repeated name near line 3, column 12.");
  }

  private static BucketPolicy parse(String statements) {
    return BucketPolicy.parse(
        ("{'Statement': [" + statements + "]}").replace('\'', '"').replace("ARN", "arn:aws:s3:::b"),
        "b");
  }

  private static Decision decide(BucketPolicy policy, String caller, Action action, String key) {
    return policy.decide(new PolicyRequest(caller, action, key, Map.of()));
  }
}
