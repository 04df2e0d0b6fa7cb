package io.leasefs.common.rpc.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Metadata;
import java.net.URLEncoder;

/** The headers and trailers that LeaseFS adds to gRPC calls. */
public final class CallHeaders {
  /** The name of the chunkserver that the call is meant for. */
  public static final Metadata.Key<String> SERVER = key("leasefs-server");

  /** The id of the cluster that the call is meant for. */
  public static final Metadata.Key<String> CLUSTER = key("leasefs-cluster");

  /** Sent by callers that know a server only by the address that the master gave them. */
  public static final Metadata.Key<String> HOST = key("leasefs-host");

  /** The caller accepts lookups that are out of date. */
  public static final Metadata.Key<String> STALE_OK = key("leasefs-stale-ok");

  /** The certificate subject of the user for whom a master's console makes the call. */
  public static final Metadata.Key<String> ON_BEHALF_OF = key("leasefs-on-behalf-of");

  /** A trailer that marks a call as having reached the wrong server. */
  public static final Metadata.Key<String> MISDIRECTED = key("leasefs-misdirected");

  private CallHeaders() {}

  /** Encodes text as a header value, which must be ASCII. */
  public static String encode(String text) {
    return URLEncoder.encode(text, UTF_8);
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
