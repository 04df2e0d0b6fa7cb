package io.leasefs.s3;

import com.google.common.base.Splitter;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.policy.AddressRange;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The proxies that may say from where and how a client has connected. */
public record TrustedProxies(List<AddressRange> ranges) {
  public static final TrustedProxies NONE = new TrustedProxies(List.of());

  private static final Splitter COMMAS = Splitter.on(',').trimResults().omitEmptyStrings();
  private static final Pattern WITH_PORT = Pattern.compile("\\[(.*)](?::\\d+)?|([\\d.]+):\\d+");

  /** Parses addresses and networks that are separated by commas. */
  public static TrustedProxies parse(String text) {
    return new TrustedProxies(
        COMMAS
            .splitToStream(text)
            .map(range ->
                AddressRange.tryParse(range)
                    .orElseThrow(() ->
                        LeaseFsException.invalid(
                            "the trusted proxy '" + range + "' is not an IP address or network",
                            "use the form 192.0.2.7 or 192.0.2.0/24")))
            .toList());
  }

  /**
   * Each proxy appends its peer, so whatever precedes the last untrusted address is the client's
   * own claim.
   */
  String clientAddress(String peer, S3Request request) {
    String client = peer;
    for (String hop : values(request, "x-forwarded-for").reversed()) {
      if (!trusts(client)) {
        break;
      }
      Matcher withPort = WITH_PORT.matcher(hop);
      client = withPort.matches() ? withPort.replaceFirst("$1$2") : hop;
      if (client.contains("/") || AddressRange.tryParse(client).isEmpty()) {
        throw S3Error.INVALID_ARGUMENT.exception("X-Forwarded-For must list IP addresses.");
      }
    }
    return client;
  }

  /** Whether the client has used HTTPS. */
  boolean isSecure(String peer, boolean peerIsSecure, S3Request request) {
    List<String> schemes = values(request, "x-forwarded-proto");
    return (schemes.isEmpty() || !trusts(peer))
        ? peerIsSecure
        : schemes.stream().allMatch("https"::equalsIgnoreCase);
  }

  private boolean trusts(String address) {
    return AddressRange.tryParse(address)
        .filter(one -> ranges.stream().anyMatch(range -> range.contains(one)))
        .isPresent();
  }

  private static List<String> values(S3Request request, String header) {
    return COMMAS.splitToList(request.header(header).orElse(""));
  }
}
