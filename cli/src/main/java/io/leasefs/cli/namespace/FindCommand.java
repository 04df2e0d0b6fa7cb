package io.leasefs.cli.namespace;

import static io.leasefs.cli.namespace.FindExpression.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.namespace.FindTerms.Term;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.Listing;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Search for files and directories by name, size or age.",
    preprocessor = FindTerms.GnuWords.class,
    footer =
        """

        An entry is printed if it meets every condition; -o, ! and parentheses combine them as in
        GNU find. Quote patterns so that the shell does not expand them.

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs find / --name '*.txt'
          leasefs find / --type f --min-size 100MiB --min-age 7d
        """)
final class FindCommand extends WalkingCommand implements ReadOnlyCommand {
  private static final Set<String> PRINTS = Set.of("-print", "-print0");

  @Mixin FindTerms expression = new FindTerms();

  @Option(
      names = {"-mindepth", "--min-depth"},
      paramLabel = "N",
      description = "Skip entries that are fewer than N levels down.")
  private int minDepth;

  @Option(
      names = {"-maxdepth", "--max-depth"},
      paramLabel = "N",
      description = "Descend at most N levels.")
  private int maxDepth = Integer.MAX_VALUE;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", defaultValue = "/", description = "Where to search. Default: /")
  private List<String> paths = new ArrayList<>();

  /** The directory that -prune has just matched. */
  private String pruned = "";

  /** The last file whose size decided nothing. No action runs on it, even after a negation. */
  private @Nullable FilePath undecided;

  @Override
  protected boolean acceptsStaleLookups() {
    return super.acceptsStaleLookups() && !has("-delete");
  }

  @Override
  int walk() throws Exception {
    if (Math.min(minDepth, maxDepth) < 0) {
      throw invalid(
          (maxDepth < 0 ? "--max-depth: " + maxDepth : "--min-depth: " + minDepth) + " is below 0");
    }
    Listing listing = out().names().listing();
    Predicate<FileStatus> evaluation = compile(listing);
    ObjIntConsumer<FileStatus> visitor =
        (entry, depth) -> {
          if (depth >= minDepth) {
            doOrSkip(() -> {
              boolean _ = evaluation.test(entry);
            });
          }
        };
    int exit = each(glob.expand(this, paths), path -> search(client().stat(path.text()), visitor));
    listing.finish();
    return exit;
  }

  private void search(FileStatus top, ObjIntConsumer<FileStatus> visitor) {
    if (has("-delete")) {
      TreeWalk.walkBottomUp(top, maxDepth, this::listOrSkip, visitor);
    } else {
      TreeWalk.walk(
          top,
          maxDepth,
          directory ->
              directory.equals(pruned) ? Collections.emptyIterator() : listOrSkip(directory),
          (entry, depth, _) -> visitor.accept(entry, depth));
    }
  }

  private Predicate<FileStatus> compile(Listing listing) {
    List<Term> terms = new ArrayList<>(expression.terms);
    if (has("-delete")) {
      checkDelete(terms);
    } else if (!has("-or") && !has("-not") && !has("(")) {
      // In a plain list of conditions, --print0 may stand anywhere.
      terms.sort(Comparator.comparing(term -> PRINTS.contains(term.name())));
    }
    FindConditions conditions =
        new FindConditions(
            this::client,
            System.currentTimeMillis(),
            file -> {
              undecided = file.path();
              warnOfIncompleteLength(file.path());
            });
    Predicate<FileStatus> print = action(entry -> print(listing, entry, /* endWithNul= */ false));
    Predicate<FileStatus> whole =
        FindExpression.parse(
            terms,
            term ->
                switch (term.name()) {
                  case "-print" -> print;
                  case "-print0" -> action(entry -> print(listing, entry, /* endWithNul= */ true));
                  case "-prune" -> action(entry -> pruned = entry.path().text());
                  case "-delete" -> action(entry -> client().delete(entry.path().text()));
                  default -> conditions.of(term);
                });
    return has("-print") || has("-print0") || has("-delete") ? whole : whole.and(print);
  }

  private void checkDelete(List<Term> terms) {
    if (terms.stream()
        .dropWhile(term -> !term.name().equals("-delete"))
        .skip(1)
        .anyMatch(term -> !PRINTS.contains(term.name()))) {
      throw invalid("-delete must come after all conditions");
    }
    if (has("-prune")) {
      throw invalid("-delete cannot be combined with -prune; use ! -path");
    }
    if (Objects.requireNonNull(spec)
        .commandLine()
        .getParseResult()
        .matchedPositionals()
        .isEmpty()) {
      throw invalid("-delete needs a PATH");
    }
  }

  private boolean has(String name) {
    return expression.terms.stream().anyMatch(term -> term.name().equals(name));
  }

  private Predicate<FileStatus> action(Consumer<FileStatus> action) {
    return entry -> {
      if (!entry.path().equals(undecided)) {
        action.accept(entry);
      }
      return true;
    };
  }

  private void print(Listing listing, FileStatus entry, boolean endWithNul) {
    if (endWithNul && !out().isJson()) {
      out().bytes((entry.path() + "\0").getBytes(UTF_8));
    } else {
      listing.add(entry.path().text(), out().isJson() ? FileRows.json(entry) : Map.of());
    }
  }
}
