package io.leasefs.s3.auth;

import io.leasefs.s3.protocol.S3Request;
import java.util.Map;

/** Where a request carries its signature, and the signature's version, as policies name them. */
public record SignatureKind(String place, String version) {
  static final SignatureKind HEADER = new SignatureKind("REST-HEADER", SignatureV4.ALGORITHM);
  static final SignatureKind URL = new SignatureKind("REST-QUERY-STRING", SignatureV4.ALGORITHM);
  static final SignatureKind URL_V2 = new SignatureKind("REST-QUERY-STRING", "AWS");
  static final SignatureKind FORM = new SignatureKind("POST", SignatureV4.ALGORITHM);
  static final SignatureKind FORM_V2 = new SignatureKind("POST", "AWS");

  /** Takes a signed request. */
  public static SignatureKind of(S3Request request) {
    if (request.header("authorization").isPresent()) {
      return HEADER;
    }
    return request.parameter("X-Amz-Algorithm").isPresent() ? URL : URL_V2;
  }

  /** Takes the fields of a signed form. */
  public static SignatureKind ofForm(Map<String, String> fields) {
    return fields.containsKey("awsaccesskeyid") ? FORM_V2 : FORM;
  }
}
