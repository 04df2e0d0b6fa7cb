package io.leasefs.s3.settings;

import io.leasefs.s3.protocol.XmlElement;

/**
 * A bucket's guards against becoming public. The two that concern ACLs always hold.
 *
 * @param blocksPolicy whether a new public policy is refused
 * @param restricts whether a public policy allows nothing
 */
public record PublicAccessBlock(boolean blocksPolicy, boolean restricts) {
  public static final PublicAccessBlock NONE =
      new PublicAccessBlock(/* blocksPolicy= */ false, /* restricts= */ false);
  public static final PublicAccessBlock ALL =
      new PublicAccessBlock(/* blocksPolicy= */ true, /* restricts= */ true);
  public static final String ROOT = "PublicAccessBlockConfiguration";

  public static PublicAccessBlock parse(byte[] document) {
    XmlElement root =
        XmlElement.parse(document, ROOT)
            .only(
                "BlockPublicAcls",
                "IgnorePublicAcls",
                "BlockPublicPolicy",
                "RestrictPublicBuckets");
    root.children().forEach(child -> root.flag(child.name()));
    return new PublicAccessBlock(
        root.flag("BlockPublicPolicy"), root.flag("RestrictPublicBuckets"));
  }
}
