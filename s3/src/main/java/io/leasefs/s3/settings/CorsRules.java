package io.leasefs.s3.settings;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.protocol.Wildcards;
import io.leasefs.s3.protocol.XmlElement;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Says which web pages of other origins may send requests to a bucket and read the answers. */
public final class CorsRules {
  public static final CorsRules NONE = new CorsRules(List.of());
  public static final String ROOT = "CORSConfiguration";

  private static final int MAX_RULES = 100;
  private static final Set<String> METHODS = Set.of("GET", "HEAD", "PUT", "POST", "DELETE");
  private static final Pattern ORIGIN = Pattern.compile("[!-~&&[^?]]{1,512}");
  private static final Pattern HEADER = Pattern.compile("[\\w!#$%&'*+.^`|~-]{1,256}");
  private static final String REQUEST_METHOD = "access-control-request-method";

  private record Rule(
      List<String> origins,
      List<String> methods,
      List<String> headers,
      List<String> exposed,
      Optional<Long> maxAgeSeconds) {}

  private final List<Rule> rules;

  private CorsRules(List<Rule> rules) {
    this.rules = rules;
  }

  public static CorsRules parse(byte[] document) {
    List<XmlElement> rules = XmlElement.parse(document, ROOT).only("CORSRule").children();
    if (rules.isEmpty() || rules.size() > MAX_RULES) {
      throw XmlElement.malformed("it must have 1 to " + MAX_RULES + " rules");
    }
    return new CorsRules(rules.stream().map(CorsRules::rule).toList());
  }

  private static Rule rule(XmlElement xml) {
    xml.only(
        "ID", "AllowedOrigin", "AllowedMethod", "AllowedHeader", "ExposeHeader", "MaxAgeSeconds");
    Rule rule =
        new Rule(
            values(xml, "AllowedOrigin", ORIGIN.asMatchPredicate()),
            values(xml, "AllowedMethod", METHODS::contains),
            values(xml, "AllowedHeader", HEADER.asMatchPredicate()),
            values(xml, "ExposeHeader", HEADER.asMatchPredicate()),
            xml.number("MaxAgeSeconds", 0, Integer.MAX_VALUE));
    if (rule.origins.isEmpty() || rule.methods.isEmpty()) {
      throw XmlElement.malformed("a CORSRule needs an AllowedOrigin and an AllowedMethod");
    }
    if (String.join(", ", rule.exposed).length() > 4096) {
      throw XmlElement.malformed("the ExposeHeader names of a rule have more than 4 KiB");
    }
    return rule;
  }

  private static List<String> values(XmlElement rule, String name, Predicate<String> isValid) {
    List<String> values = rule.all(name).stream().map(value -> value.text().strip()).toList();
    for (String value : values) {
      if (!isValid.test(value) || value.indexOf('*') != value.lastIndexOf('*')) {
        throw S3Error.INVALID_REQUEST.exception(
            "The %s '%s' is not valid, or has more than one '*'."
                .formatted(name, PercentEncoding.printable(value)));
      }
    }
    return values;
  }

  /** Fails unless an OPTIONS request says what it asks about. */
  public static void checkPreflight(S3Request request) {
    if (request.header("origin").isEmpty() || request.header(REQUEST_METHOD).isEmpty()) {
      throw S3Error.BAD_REQUEST.exception(
          "OPTIONS needs the headers Origin and Access-Control-Request-Method.");
    }
  }

  /** Answers a browser's question whether it may send a request. */
  public S3Response preflight(S3Request request) {
    List<String> headers =
        Splitter.on(',')
            .trimResults()
            .omitEmptyStrings()
            .splitToList(
                Ascii.toLowerCase(request.header("access-control-request-headers").orElse("")));
    String origin = request.header("origin").orElse("");
    Rule rule =
        find(origin, request.header(REQUEST_METHOD).orElse(""), headers)
            .orElseThrow(() ->
                S3Error.ACCESS_FORBIDDEN.exception(
                    "No CORS rule of the bucket allows this origin, method and headers."));
    S3Response response = allow(vary(S3Response.ok()), rule, origin);
    return headers.isEmpty()
        ? response
        : response.header("Access-Control-Allow-Headers", String.join(", ", headers));
  }

  /** Adds the headers that let the page read the answer to any other request. */
  public S3Response apply(S3Request request, S3Response response) {
    if (!rules.isEmpty()) {
      // Also without an origin, so that a cache does not give this answer to a page.
      vary(response);
      request
          .header("origin")
          .ifPresent(origin ->
              find(origin, request.method(), List.of())
                  .ifPresent(rule -> allow(response, rule, origin)));
    }
    return response;
  }

  private Optional<Rule> find(String origin, String method, List<String> headers) {
    return rules.stream()
        .filter(rule ->
            rule.methods.contains(method)
                && matches(rule.origins, origin)
                && headers.stream().allMatch(header -> matches(rule.headers, header)))
        .findFirst();
  }

  private static boolean matches(List<String> patterns, String text) {
    return patterns.stream()
        .anyMatch(
            pattern -> Wildcards.matches(Ascii.toLowerCase(pattern), Ascii.toLowerCase(text)));
  }

  private static S3Response vary(S3Response response) {
    return response.header(
        "Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
  }

  private static S3Response allow(S3Response response, Rule rule, String origin) {
    if (rule.origins.contains("*")) {
      response.header("Access-Control-Allow-Origin", "*");
    } else {
      response
          .header("Access-Control-Allow-Origin", origin)
          .header("Access-Control-Allow-Credentials", true);
    }
    if (!rule.exposed.isEmpty()) {
      response.header("Access-Control-Expose-Headers", String.join(", ", rule.exposed));
    }
    rule.maxAgeSeconds.ifPresent(seconds -> response.header("Access-Control-Max-Age", seconds));
    return response.header("Access-Control-Allow-Methods", String.join(", ", rule.methods));
  }
}
