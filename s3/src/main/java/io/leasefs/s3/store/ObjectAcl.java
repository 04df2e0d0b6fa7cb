package io.leasefs.s3.store;

import io.leasefs.s3.protocol.S3Request;

/** Who a request lets read and write its new object. */
public enum ObjectAcl {
  /** Whoever its directory admits. */
  INHERITED,
  /** Only its owner. */
  PRIVATE;

  public static ObjectAcl of(S3Request request) {
    return request.header("x-amz-acl").filter("private"::equals).isPresent() ? PRIVATE : INHERITED;
  }
}
