package io.leasefs.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.ErrorReport;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.Streams;
import io.leasefs.cli.output.StandardOutput;
import io.leasefs.common.config.LocalPaths;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.text.Printable;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Runs one command line. Only the class of the command that was asked for is loaded, so that a cold
 * start stays short; help and completion load all.
 */
public final class Cli {
  /** The global options whose value is the next argument. */
  private static final Pattern TAKES_VALUE =
      Pattern.compile("-[qv]*[mo]|--(master|context|output|timeout|deadline|progress)");

  private final CommandCatalogue catalogue;
  private final Streams streams;

  public Cli(CommandCatalogue catalogue, Streams streams) {
    this.catalogue = catalogue;
    this.streams = streams;
  }

  /** Runs a command line and returns its exit code. Never throws. */
  public int run(String... arguments) {
    CommandLine commandLine = commandLine(arguments);
    try {
      int exit = commandLine.execute(arguments);
      streams.out().flush();
      return exit;
    } catch (StandardOutput.ClosedPipeException e) {
      return ExitCode.CLOSED_PIPE;
    } catch (LeaseFsException e) {
      streams.err().println(Printable.of("leasefs: " + e.getMessage()));
      streams.err().println(Printable.of("hint: " + e.hint()));
      return e.code().exitCode();
    } catch (java.io.IOException e) {
      streams.err().println("leasefs: standard output: " + e.getMessage());
      return ExitCode.FAILED;
    }
  }

  /** The whole tree: for help, completion and the test that walks it. */
  public CommandLine wholeTree() {
    return configure(catalogue.tree(new RootCommand(streams), null));
  }

  private CommandLine commandLine(String[] arguments) {
    String command = firstCommand(arguments);
    return configure(catalogue.tree(new RootCommand(streams), command));
  }

  /** The known command among the arguments, if only that one has to be loaded. */
  private @Nullable String firstCommand(String[] arguments) {
    for (int i = 0; i < arguments.length; i++) {
      String word = arguments[i];
      if (!word.startsWith("-")) {
        return catalogue.knows(word) && !word.equals("completion") ? word : null;
      }
      if (word.equals("--help") || word.matches("-[qv]*h.*")) {
        return null;
      }
      if (TAKES_VALUE.matcher(word).matches()) {
        i++;
      }
    }
    return null;
  }

  private CommandLine configure(CommandLine commandLine) {
    PrintWriter err = new PrintWriter(streams.err(), /* autoFlush= */ true, StandardCharsets.UTF_8);
    PrintWriter out = new PrintWriter(streams.out(), /* autoFlush= */ true, StandardCharsets.UTF_8);
    return commandLine
        .setOut(out)
        .setErr(err)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setAbbreviatedOptionsAllowed(false)
        .setExpandAtFiles(false)
        .setAllowSubcommandsAsOptionParameters(true)
        .registerConverter(Path.class, this::optionPath)
        .setUsageHelpAutoWidth(false)
        .setExecutionStrategy(Cli::execute)
        .setParameterExceptionHandler(this::badUsage)
        .setExecutionExceptionHandler(
            (error, at, parsed) -> failed(error, at.getCommandSpec().qualifiedName(), parsed));
  }

  /** Refuses an unknown command, which the parser ignores when {@code --help} is given. */
  private static int execute(CommandLine.ParseResult parsed) {
    CommandLine last = parsed.asCommandLineList().getLast();
    List<String> unmatched = last.getUnmatchedArguments();
    if (last.isUsageHelpRequested()
        && !last.getSubcommands().isEmpty()
        && !unmatched.isEmpty()
        && !unmatched.getFirst().startsWith("-")) {
      throw new UnmatchedArgumentException(last, unmatched);
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  /** The shell does not expand the tilde in {@code --data=~/lab}. */
  private Path optionPath(String typed) {
    return streams.directory().resolve(LocalPaths.parse(typed));
  }

  private int badUsage(ParameterException error, String[] arguments) {
    BadUsage usage = BadUsage.of(error, catalogue.names());
    String where = error.getCommandLine().getCommandSpec().qualifiedName();
    String command = where.replaceFirst("^leasefs ?", "");
    if (wantsJson(arguments)) {
      String hint = usage.similar() ? "did you mean: " + usage.hint() : usage.hint();
      ErrorReport.print(invalid(usage.message(), hint), command, streams.err(), /* json= */ true);
      return ExitCode.USAGE;
    }
    streams
        .err()
        .println(
            "leasefs: "
                + (command.isEmpty() ? "" : command + ": ")
                + Printable.of(usage.message()));
    streams
        .err()
        .println(usage.similar() ? "Did you mean: " + usage.hint() + "?" : "hint: " + usage.hint());
    return ExitCode.USAGE;
  }

  /** Scans the raw arguments, because the command line could not be parsed. */
  private boolean wantsJson(String[] arguments) {
    String wanted = streams.environment().getOrDefault("LEASEFS_OUTPUT", "");
    for (int i = 0; i < arguments.length && !arguments[i].equals("--"); i++) {
      if (arguments[i].equals("--json")) {
        return true;
      }
      if (arguments[i].startsWith("--output=")) {
        wanted = arguments[i].substring("--output=".length());
      } else if ((arguments[i].equals("-o") || arguments[i].equals("--output"))
          && i + 1 < arguments.length) {
        wanted = arguments[i + 1];
      }
    }
    return wanted.toLowerCase(Locale.ROOT).startsWith("json");
  }

  private int failed(Exception thrown, String qualifiedName, CommandLine.ParseResult parsed) {
    Throwable error = Causes.unwrap(thrown);
    if (error instanceof StandardOutput.ClosedPipeException) {
      return ExitCode.CLOSED_PIPE;
    }
    String command = qualifiedName.replaceFirst("^leasefs ?", "");
    RootCommand root = (RootCommand) parsed.commandSpec().root().userObject();
    boolean json = wantsJson(parsed.originalArgs().toArray(String[]::new));
    if (root.options.trace && !StandardOutput.isFailure(error)) {
      streams.err().print(Printable.stackTrace(error));
    }
    LeaseFsException told = ErrorReport.explain(error);
    ErrorReport.print(told, command, streams.err(), json);
    return told.code().exitCode();
  }
}
