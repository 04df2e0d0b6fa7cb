package io.leasefs.tools.features;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasefs.client.LeaseFs;
import io.leasefs.tools.bench.Parallel;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The files of one measurement. They are in a new top-level directory, which is also their bucket:
 * the tree is {@code t} in it, and a copy goes to {@code c}. Every path in a string is absolute.
 */
final class Run implements Closeable {
  interface FileTask<T> {
    T apply(String file) throws IOException;
  }

  final Testbed bed;
  final LeaseFs client;
  final Interface via;
  final Input input;
  final String top;
  final String tree;
  final List<String> files;

  /** What a job that changes nothing has found out, as lines in any order. */
  final Queue<String> answers = new ConcurrentLinkedQueue<>();

  Run(Testbed bed, Interface via, Input input, String top) throws IOException {
    this.bed = bed;
    this.client = bed.client;
    this.via = via;
    this.input = input;
    this.top = top;
    this.tree = top + "/t";
    this.files = input.files().stream().map(file -> tree + file).toList();
    Files.createDirectories(local(top));
    Files.createDirectory(view(top));
    Files.write(bed.scratch.resolve("stdin"), files);
  }

  /** The path through the interface that is measured: the local disk, the mount or NIO. */
  Path path(String file) {
    return bed.root(via).resolve(file.substring(1));
  }

  /** The path for setup and checks, through a client that is not measured. */
  Path view(String file) {
    return via == Interface.DISK ? path(file) : bed.observer.getPath(file);
  }

  /** Where a download puts the file. */
  Path local(String file) {
    return bed.scratch.resolve("downloads" + file);
  }

  String copy(String file) {
    return top + "/c" + file.substring(tree.length());
  }

  /** Reads the file's content from the input. */
  byte[] content(String file) throws IOException {
    return Files.readAllBytes(Path.of(input.root() + file.substring(tree.length())));
  }

  /** Runs a task for each file, on as many threads as the plan has. */
  <T> List<T> each(FileTask<T> task) throws IOException, InterruptedException {
    return Parallel.run(bed.plan.threads(), files.size(), i -> task.apply(files.get(i)));
  }

  /**
   * Runs a line of Bash, whose output becomes the answers. {@code $T} is the top directory, {@code
   * $S} the input and {@code $L} the directory for downloads. Its input lists the files.
   */
  void shell(String line) throws IOException, InterruptedException {
    // The words that run leasefs become the arguments of the script.
    ProcessBuilder command = bed.leasefs();
    String script = "set -ef -o pipefail; IFS=; " + line.replace("leasefs ", "\"$@\" ");
    command.command().addAll(0, List.of("bash", "-c", script, "bash"));
    command.environment().put("T", via == Interface.CLI ? top : path(top).toString());
    command.environment().put("S", input.root().toString());
    command.environment().put("L", local(top).toString());
    Path out = bed.scratch.resolve("stdout");
    Path err = bed.scratch.resolve("stderr");
    command.redirectInput(bed.scratch.resolve("stdin").toFile());
    Process process = command.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      if (process.waitFor() != 0) {
        throw new IOException(line + ": " + Files.readString(err).lines().findFirst().orElse(""));
      }
    } catch (InterruptedException e) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
      throw e;
    }
    answers.addAll(Files.readAllLines(out));
  }

  /** Deletes the local files. */
  @Override
  public void close() throws IOException {
    bed.s3.disconnect();
    MoreFiles.deleteRecursively(local(top), RecursiveDeleteOption.ALLOW_INSECURE);
    if (via == Interface.DISK) {
      MoreFiles.deleteRecursively(path(top), RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }
}
