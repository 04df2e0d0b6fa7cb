package io.leasefs.s3.api;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.XmlWriter;
import io.leasefs.s3.store.Upload;

/** Describes the owners of files as S3's users, whose ID is their name. */
final class Owners {
  private Owners() {}

  /** Adds an element such as Owner or Initiator. */
  static XmlWriter add(XmlWriter xml, String element, String owner) {
    return describe(xml.begin(element), owner).end();
  }

  /** An upload's object will belong to its initiator. */
  static XmlWriter add(XmlWriter xml, Upload upload) {
    String owner = upload.directory().owner();
    return add(add(xml, "Initiator", owner), "Owner", owner);
  }

  static XmlWriter describe(XmlWriter xml, String owner) {
    String name = FileStatus.displayName(owner);
    return xml.add("ID", name).add("DisplayName", name);
  }
}
