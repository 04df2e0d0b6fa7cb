package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileStatus;
import io.leasefs.tools.torture.Workload.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Keeps taking snapshots of all other workloads' files, which must not notice. Some files of each
 * snapshot are read twice, while their sources change.
 */
final class SnapshotAllWorkload implements Workload {
  private static final Duration KEEP = Duration.ofSeconds(4);
  private static final int FILES_READ = 6;
  private static final int MAX_FILE_BYTES = 2 * MIB;

  private final LeaseFs admin;
  private final String root;
  private int lastNumber;

  SnapshotAllWorkload(Clients clients, String root) {
    this.admin = clients.admin();
    this.root = root;
  }

  @Override
  public List<Step> steps() {
    return List.of(new Step("snapshot-all", directory -> takeAndRead(directory.random())));
  }

  private void takeAndRead(RandomGenerator random) throws InterruptedException {
    try {
      String snapshot = admin.snapshots().create(root, "all-" + ++lastNumber).path().text();
      List<FileStatus> files = filesBelow(snapshot);
      List<FileStatus> sample = new ArrayList<>(files);
      sample.removeIf(file -> file.lengthBytes() > MAX_FILE_BYTES);
      Collections.shuffle(sample, random);
      sample = sample.subList(0, Math.min(FILES_READ, sample.size()));
      List<Content> first = read(sample);
      Thread.sleep(KEEP);
      Violation.unless(
          filesBelow(snapshot).equals(files), "the entries of " + snapshot + " have changed");
      Violation.unless(read(sample).equals(first), "one of these files has changed: " + sample);
    } finally {
      CheckedDirectory.deleteSnapshots(admin, root);
    }
  }

  private List<FileStatus> filesBelow(String directory) {
    List<FileStatus> files = new ArrayList<>();
    for (FileStatus entry : admin.entries(directory)) {
      files.addAll(entry.isDirectory() ? filesBelow(entry.path().text()) : List.of(entry));
    }
    return files;
  }

  private List<Content> read(List<FileStatus> files) {
    List<Content> contents = new ArrayList<>();
    for (FileStatus file : files) {
      Content content = Observer.read(admin, file);
      Violation.unless(content.length() == file.lengthBytes(), file + " reads as " + content);
      contents.add(content);
    }
    return contents;
  }
}
