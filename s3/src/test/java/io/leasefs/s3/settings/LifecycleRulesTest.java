package io.leasefs.s3.settings;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.Tags;
import java.time.Instant;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LifecycleRulesTest {
  private static final String DAY = "<Expiration><Days>1</Days></Expiration>";
  private static final long NOON = Instant.parse("2030-01-01T12:00:00Z").toEpochMilli();

  @Test
  void theEarliestRuleCountsAndEndsAtMidnight() {
    LifecycleRules rules =
        parse(
            "<ID>all</ID><Filter/><Expiration><Days>30</Days></Expiration>",
            "<ID>logs</ID><Prefix>logs/</Prefix>" + DAY);
    assertThat(rules.ofObject("logs/a", 1, Tags.NONE, NOON))
        .contains(
            new LifecycleRules.Expiry(
                Instant.parse("2030-01-03T00:00:00Z").toEpochMilli(), "logs"));
    assertThat(rules.ofObject("a", 1, Tags.NONE, NOON).orElseThrow().ruleId()).isEqualTo("all");
    assertThat(rules.ofUpload("logs/a", NOON)).isEmpty();
    assertThat(rules.objectPrefixes()).containsExactly("");
  }

  @Test
  void everyPartOfAFilterMustMatch() {
    LifecycleRules rules =
        parse(
            "<Filter><And><Prefix>p</Prefix><Tag><Key>k</Key><Value>v</Value></Tag>"
                + "<ObjectSizeGreaterThan>1</ObjectSizeGreaterThan><ObjectSizeLessThan>3</ObjectSizeLessThan></And></Filter>"
                + DAY);
    Tags tags = Tags.ofHeader("k=v&other=");
    assertThat(rules.ofObject("p", 2, tags, NOON)).isPresent();
    assertThat(rules.ofObject("q", 2, tags, NOON)).isEmpty();
    assertThat(rules.ofObject("p", 1, tags, NOON)).isEmpty();
    assertThat(rules.ofObject("p", 3, tags, NOON)).isEmpty();
    assertThat(rules.ofObject("p", 2, Tags.ofHeader("k=w"), NOON)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        DAY,
        "<Prefix/><Filter><Prefix>a</Prefix></Filter>" + DAY,
        "<Expiration><Days>1</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>",
        "<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>" + DAY,
        "<NoncurrentVersionExpiration><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration>"
            + DAY
      })
  void storedRulesOfMinioStillApply(String rule) {
    assertThat(parse(rule).ofObject("a", 1, Tags.NONE, NOON)).isPresent();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<Expiration><Days>1</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>",
        "<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>"
      })
  void aNewRuleWithAnActionThatIsNotImplementedIsRefused(String action) {
    String document =
        "<LifecycleConfiguration><Rule>" + action + "</Rule></LifecycleConfiguration>";
    assertThatThrownBy(() -> LifecycleRules.withIds(document.getBytes(UTF_8), () -> "id"))
        .hasMessageContaining("not implemented");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<Filter>logs/</Filter>" + DAY,
        "<Filter><prefix>logs/</prefix></Filter>" + DAY,
        "<Filter><Prefix><Value>logs/</Value></Prefix></Filter>" + DAY,
        "<Filter><Prefix/><Prefix>logs/</Prefix></Filter>" + DAY,
        "<Filter/><Prefix>logs/</Prefix>" + DAY,
        "<Filter/>",
        "<Filter/><Expiration><Days>0</Days></Expiration>",
        "<Filter/><Expiration><Date>2030-01-01T12:00:00Z</Date></Expiration>",
        "<Filter/><Transition><Days>1</Days><StorageClass>GLACIER</StorageClass></Transition>" + DAY
      })
  void aRuleThatMightDeleteMoreThanItsAuthorMeantIsRefused(String rule) {
    assertThatThrownBy(() -> parse(rule)).isInstanceOf(S3Exception.class);
  }

  private static LifecycleRules parse(String... rules) {
    String xml =
        Stream.of(rules)
            .map(rule -> "<Rule><Status>Enabled</Status>" + rule + "</Rule>")
            .collect(Collectors.joining());
    byte[] document =
        ("<LifecycleConfiguration>" + xml + "</LifecycleConfiguration>").getBytes(UTF_8);
    return LifecycleRules.parse(document);
  }
}
