package io.leasefs.client;

/**
 * The program that uses a client, as {@code leasefs client ls} shows it. Administrators can read
 * both texts, so they must contain no secret.
 *
 * @param name shortened to 64 characters
 * @param detail tells instances of the program apart; may be empty, and is shortened to 200
 */
public record Program(String name, String detail) {
  /** A program whose detail is this JVM's main class or jar. */
  public static Program inThisJvm(String name) {
    // The arguments follow the first space, and may be secret.
    String main = System.getProperty("sun.java.command", "").split(" ", 2)[0];
    return new Program(name, main.substring(main.lastIndexOf('/') + 1));
  }
}
