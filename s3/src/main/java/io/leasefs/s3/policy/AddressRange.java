package io.leasefs.s3.policy;

import com.google.common.net.InetAddresses;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An IP address with an optional prefix length, such as {@code 192.0.2.0/24}. */
public record AddressRange(InetAddress address, int bits) {
  private static final Pattern FORM = Pattern.compile("([0-9a-fA-F.:]+)(?:/(\\d{1,3}))?");

  static AddressRange parse(String text) {
    return tryParse(text)
        .orElseThrow(() -> PolicyParser.unsupported("address", text, "the form 192.0.2.0/24"));
  }

  public static Optional<AddressRange> tryParse(String text) {
    Matcher form = FORM.matcher(text);
    if (form.matches() && InetAddresses.isInetAddress(form.group(1))) {
      InetAddress address = InetAddresses.forString(form.group(1));
      int width = 8 * address.getAddress().length;
      int bits = form.group(2) == null ? width : Integer.parseInt(form.group(2));
      if (bits <= width) {
        return Optional.of(new AddressRange(address, bits));
      }
    }
    return Optional.empty();
  }

  public boolean contains(AddressRange other) {
    byte[] own = address.getAddress();
    byte[] others = other.address.getAddress();
    return own.length == others.length
        && new BigInteger(1, own).xor(new BigInteger(1, others)).bitLength()
            <= 8 * own.length - bits;
  }

  /** Amazon's threshold, beyond which access from a range counts as public. */
  boolean isWide() {
    return bits < 2 * address.getAddress().length;
  }
}
