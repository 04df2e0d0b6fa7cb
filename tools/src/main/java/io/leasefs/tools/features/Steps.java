package io.leasefs.tools.features;

import com.google.common.collect.ImmutableMultiset;
import com.google.common.io.MoreFiles;
import io.leasefs.client.AtomicPut;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.tools.features.Job.Check;
import io.leasefs.tools.features.Job.Work;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The parts from which {@link Jobs} builds work and checks. */
final class Steps {
  static final int SAMPLE_BYTES = 4096;

  interface PerFile<T> {
    T apply(Run run, String file) throws IOException;
  }

  interface Action {
    void apply(Run run, String file) throws IOException;
  }

  /** Fills the array with the bytes at an offset. */
  interface Sampler {
    void read(long offset, byte[] sample) throws IOException;
  }

  private Steps() {}

  static Work each(Action action) {
    return run ->
        run.each(file -> {
          action.apply(run, file);
          return true;
        });
  }

  static Work both(Work first, Work second) {
    return run -> {
      first.run(run);
      second.run(run);
    };
  }

  /** Answers with a line for each file. */
  static Work answer(PerFile<String> line) {
    return run -> run.answers.addAll(run.each(file -> line.apply(run, file)));
  }

  /** Answers with the files that pass a test. */
  static Work select(PerFile<Boolean> test) {
    return answer((run, file) -> test.apply(run, file) ? file : "");
  }

  static Work directories(Action make) {
    return run -> {
      for (String directory : run.input.directories()) {
        make.apply(run, run.tree + directory);
      }
    };
  }

  /** Creates or replaces the files through {@link Run#path}. */
  static Work write(PerFile<byte[]> content) {
    return both(
        directories((run, directory) -> Files.createDirectories(run.path(directory))),
        each((run, file) -> Files.write(run.path(file), content.apply(run, file))));
  }

  static void write(Object stream, byte[] bytes) throws IOException {
    try (OutputStream out = (OutputStream) stream) {
      out.write(bytes);
    }
  }

  /** Creates or replaces the files in the fastest way that the Java client has. */
  static Work upload(PerFile<byte[]> content) {
    CreateOptions options = CreateOptions.DEFAULT.withParents(true);
    return run -> {
      try (BulkWriter bulk = run.client.bulkWriter()) {
        run.each(
                file -> {
                  byte[] bytes = content.apply(run, file);
                  if (bytes.length <= bulk.maxFileBytes()) {
                    return bulk.put(file, ByteBuffer.wrap(bytes), options, true, Optional.empty());
                  }
                  try (AtomicPut put = run.client.put(file, options, true)) {
                    put.writer().write(bytes);
                    return CompletableFuture.completedFuture(put.commit());
                  }
                })
            .forEach(LeaseFs::join);
      }
    };
  }

  /** The setup of a job that begins with a tree. */
  static Work filled(PerFile<byte[]> content) {
    return run -> (run.via == Interface.DISK ? write(content) : upload(content)).run(run);
  }

  static Work download(PerFile<byte[]> read) {
    return each((run, file) -> {
      MoreFiles.createParentDirectories(run.local(file));
      Files.write(run.local(file), read.apply(run, file));
    });
  }

  static byte[] read(Object stream) throws IOException {
    try (InputStream in = (InputStream) stream) {
      return in.readAllBytes();
    }
  }

  /** Answers with the lines that {@code md5sum} prints. */
  static Work digest(PerFile<byte[]> read) {
    return answer((run, file) -> md5(read.apply(run, file)) + "  " + file);
  }

  static String md5(byte[] bytes) {
    return HexFormat.of().formatHex(Digests.md5().digest(bytes));
  }

  /** Reads 4 KiB at a random offset for each 64 KiB of the only file, and returns the digests. */
  static List<String> samples(Run run, Sampler sampler) throws IOException {
    long size = Files.size(Path.of(run.input.root() + run.input.files().getFirst()));
    SplittableRandom random = new SplittableRandom(run.bed.plan.seed());
    byte[] sample = new byte[SAMPLE_BYTES];
    List<String> digests = new ArrayList<>();
    while (digests.size() < size >> 16) {
      sampler.read(random.nextLong(size - SAMPLE_BYTES), sample);
      digests.add(md5(sample));
    }
    return digests;
  }

  static void walk(Run run, String directory) {
    for (FileStatus entry : run.client.entries(directory)) {
      if (entry.isDirectory()) {
        walk(run, entry.path().text());
      } else {
        run.answers.add(entry.path().text());
      }
    }
  }

  /** Returns all entries below a directory that are not directories themselves. */
  static List<String> walk(Path directory) throws IOException {
    try (Stream<Path> all = Files.find(directory, 1000, (_, entry) -> !entry.isDirectory())) {
      return all.map(Path::toString).toList();
    }
  }

  static Check every(PerFile<Boolean> test) {
    return run -> !run.each(file -> test.apply(run, file)).contains(false);
  }

  /** Checks that a place has the files with this content, and no others. */
  static Check holds(PerFile<Path> place, PerFile<byte[]> content) {
    Check same =
        every((run, file) ->
            Arrays.equals(Files.readAllBytes(place.apply(run, file)), content.apply(run, file)));
    return run -> count(place.apply(run, run.tree)) == run.files.size() && same.test(run);
  }

  static int count(Path directory) throws IOException {
    return Files.notExists(directory) ? 0 : walk(directory).size();
  }

  /** Checks that the answers are these lines, apart from the directories in paths. */
  static boolean answered(Run run, Collection<String> lines) {
    return names(run.answers).equals(names(lines));
  }

  private static ImmutableMultiset<String> names(Collection<String> lines) {
    return lines.stream()
        .map(line -> line.replaceFirst("[^ /]*/(.*/)?", ""))
        .collect(ImmutableMultiset.toImmutableMultiset());
  }
}
