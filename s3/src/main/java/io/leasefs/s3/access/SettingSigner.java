package io.leasefs.s3.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.store.Setting;
import io.leasefs.s3.store.StoredSetting;
import io.leasefs.s3.store.StoredSetting.Binding;
import java.security.MessageDigest;

/** Binds settings to directories with the secret of one access key. */
public final class SettingSigner {
  private final String accessKey;
  private final String secretKey;

  public SettingSigner(String accessKey, String secretKey) {
    this.accessKey = accessKey;
    this.secretKey = secretKey;
  }

  /** Returns the setting with this key's binding to the bucket's directory. */
  StoredSetting bind(FileStatus bucket, Setting setting, StoredSetting stored) {
    String directory = Binding.idOf(bucket);
    return stored.with(new Binding(directory, accessKey, sign(setting, directory, stored)));
  }

  boolean hasSigned(Setting setting, StoredSetting stored, Binding binding) {
    return binding.accessKey().equals(accessKey)
        && MessageDigest.isEqual(
            sign(setting, binding.directory(), stored).getBytes(UTF_8),
            binding.signature().getBytes(UTF_8));
  }

  private String sign(Setting setting, String directory, StoredSetting stored) {
    String text =
        String.join("\0", setting.name(), directory, stored.bucketName(), stored.document());
    return Digests.hex(
        Digests.hmac(
            "HmacSHA256", ("leasefs-setting" + secretKey).getBytes(UTF_8), text.getBytes(UTF_8)));
  }
}
