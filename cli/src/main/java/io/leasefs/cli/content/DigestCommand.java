package io.leasefs.cli.content;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.FileArguments;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.transfer.Contents;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import picocli.CommandLine.Mixin;

/** Prints digests of files in the format that coreutils' {@code md5sum -c} reads. */
abstract class DigestCommand extends BaseCommand implements ReadOnlyCommand {
  private final String algorithm;

  @Mixin private FileArguments arguments = new FileArguments();

  DigestCommand(String algorithm) {
    this.algorithm = algorithm;
  }

  @Override
  protected int run() throws Exception {
    return each(
        arguments.expand(this),
        path -> {
          MessageDigest digest = MessageDigest.getInstance(algorithm);
          try (InputStream in = client().open(path.text()).stream()) {
            Contents.copy(
                in, new DigestOutputStream(OutputStream.nullOutputStream(), digest), _ -> {});
          }
          print(path.text(), HexFormat.of().formatHex(digest.digest()));
        });
  }

  private void print(String path, String digest) {
    if (out().isJson()) {
      out().jsonAnswer("path", path, "algorithm", algorithm, "digest", digest);
      return;
    }
    String escaped = path.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r");
    out().name((escaped.equals(path) ? "" : "\\") + digest + "  " + escaped);
  }
}
