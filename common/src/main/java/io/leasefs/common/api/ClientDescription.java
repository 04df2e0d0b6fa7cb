package io.leasefs.common.api;

/**
 * What a client says about itself. Nothing verifies it. Long texts are shortened, but they may have
 * any character, so escape them for display. What is unknown is empty or 0.
 *
 * @param user the account of the operating system
 * @param program such as {@code mount} or {@code leasefs put}
 * @param detail tells instances of the program apart, as a mount point does
 * @param ageMillis how long the client has existed
 */
@Internal
public record ClientDescription(
    String host,
    long pid,
    String user,
    String program,
    String detail,
    String release,
    long ageMillis) {
  /** That of a client from before release 0.7. */
  public static final ClientDescription UNKNOWN = new ClientDescription("", 0, "", "", "", "", 0);

  private static final int MAX_NAME_CHARS = 64;
  private static final int MAX_DETAIL_CHARS = 200;

  /** A century, which can still be counted in nanoseconds. */
  private static final long MAX_AGE_MILLIS = 100 * 365 * 86_400_000L;

  public ClientDescription {
    host = shortened(host, MAX_NAME_CHARS);
    pid = Math.max(0, pid);
    user = shortened(user, MAX_NAME_CHARS);
    program = shortened(program, MAX_NAME_CHARS);
    detail = shortened(detail, MAX_DETAIL_CHARS);
    release = shortened(release, MAX_NAME_CHARS);
    ageMillis = Math.max(0, Math.min(ageMillis, MAX_AGE_MILLIS));
  }

  /** The same description, this much later. */
  public ClientDescription after(long millis) {
    return new ClientDescription(host, pid, user, program, detail, release, ageMillis + millis);
  }

  private static String shortened(String text, int limit) {
    if (text.length() <= limit) {
      return text;
    }
    int end = limit - "...".length();
    return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end) + "...";
  }
}
