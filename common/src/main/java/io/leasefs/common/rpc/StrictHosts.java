package io.leasefs.common.rpc;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.ServerAddress;
import java.net.URI;
import java.net.URISyntaxException;

/**
 * Checks addresses for the libraries that parse them as URIs, such as Ratis and the JDK's HTTP
 * client. These refuse names that {@link ServerAddress} accepts, above all those with underscores.
 */
public final class StrictHosts {
  private StrictHosts() {}

  /**
   * Throws if the host is neither an IP address nor a standard host name.
   *
   * @param what the setting or argument that gave the address
   */
  public static void require(String what, ServerAddress address) {
    try {
      new URI("//" + address).parseServerAuthority();
    } catch (URISyntaxException e) {
      throw invalid(
          what + ": the host name '" + address.host() + "' cannot be used here",
          "use an IP address, or a standard host name, which has no underscores");
    }
  }
}
