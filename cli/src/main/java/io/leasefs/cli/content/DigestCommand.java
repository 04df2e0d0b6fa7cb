package io.leasefs.cli.content;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.transfer.Contents;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Prints digests of files in the format that coreutils' {@code md5sum -c} reads. */
abstract class DigestCommand extends BaseCommand implements ReadOnlyCommand {
  private final String algorithm;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files.")
  private List<String> paths = new ArrayList<>();

  DigestCommand(String algorithm) {
    this.algorithm = algorithm;
  }

  @Override
  protected int run() throws Exception {
    return each(
        glob.expand(this, paths),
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
