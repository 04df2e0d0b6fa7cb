package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.FileRows;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs chmod}. */
@Command(
    description = "Change the permission bits of files and directories.",
    footer =
        """

        The cluster stores modes and 'get' restores them, but they do not restrict access.

        Examples:
          leasefs touch -p /bin/run.sh
          leasefs chmod 755 /bin/run.sh
          leasefs chmod -R go-rwx /bin
        """)
final class ChmodCommand extends BaseCommand {
  private static final Pattern OCTAL = Pattern.compile("0?[0-7]{1,3}");
  private static final Pattern CLAUSE = Pattern.compile("([ugoa]*)([-+=])([rwxX]*)");

  @Option(names = "-R", description = "Change directories and their contents.")
  private boolean recursive;

  @Parameters(
      index = "0",
      paramLabel = "MODE",
      description = "Octal, such as 644, or symbolic, such as u+x,go-w.")
  private String mode = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "PATH",
      description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    int _ = apply(mode, 0, false); // Rejects an invalid mode once, not for each path.
    return each(
        paths,
        path ->
            TreeWalk.walk(
                client().stat(path.text()),
                recursive ? Integer.MAX_VALUE : 0,
                client()::list,
                (entry, _, _) -> change(entry)));
  }

  private void change(FileStatus entry) {
    Optional<Integer> bits = Optional.of(apply(mode, entry.mode(), entry.folder()));
    FileStatus changed =
        client()
            .setAttributes(
                entry.path().text(),
                new MasterApi.Attributes(Optional.empty(), bits, Optional.empty()));
    out().answer(FileRows.json(changed), "");
  }

  private static int apply(String mode, int current, boolean directory) {
    if (OCTAL.matcher(mode).matches()) {
      return Integer.parseInt(mode, 8);
    }
    int result = current;
    for (String text : mode.split(",", -1)) {
      Matcher clause = CLAUSE.matcher(text);
      if (!clause.matches()) {
        throw new LeaseFsException(
            ErrorCode.INVALID_ARGUMENT,
            "not a mode: '" + mode + "'",
            "write it as 644 or u+x,go-w");
      }
      int who = clause.group(1).isEmpty() ? 0777 : mask(clause.group(1));
      int bits =
          who & mask(clause.group(3).replace("X", directory || (result & 0111) != 0 ? "x" : ""));
      result =
          switch (clause.group(2)) {
            case "+" -> result | bits;
            case "-" -> result & ~bits;
            default -> (result & ~who) | bits;
          };
    }
    return result;
  }

  private static int mask(String letters) {
    int[] masks = {0700, 0070, 0007, 0777, 0444, 0222, 0111};
    return letters
        .chars()
        .map(letter -> masks["ugoarwx".indexOf(letter)])
        .reduce(0, (a, b) -> a | b);
  }
}
