package io.leasefs.chunkserver.session;

import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The persistent state of a server about its masters: the highest term and log ordinal that it has
 * seen, and its cluster id. The incarnation is stored separately, in the file {@code disk}. This
 * record is the file {@code server} in the data directory:
 *
 * <pre>
 * term: 281474976710658
 * cluster: 6f0c6d3e4b5a4f0e9a60c2f1f6a0a9d1
 * ordinal: 4711
 * crc32c: 6dbfc7d4
 * </pre>
 *
 * The CRC covers all preceding lines. The cluster is empty until the server has joined one.
 * Directories of format 1 have no ordinal. The file is replaced atomically and fsynced. An
 * unreadable file is an error and has no default, because with a lower term the server would obey a
 * deposed master. Not thread-safe.
 *
 * <p>With several data directories each has a copy. The highest values count, and one working copy
 * is enough.
 */
public final class ServerRecord {
  private static final String NAME = "server";
  private static final Pattern FORM =
      Pattern.compile(
          "(term: (\\d{1,19})\ncluster: (\\S*)\n(?:ordinal: (\\d{1,19})\n)?)"
              + "crc32c: ([0-9a-f]{8})\n");

  /** The format number of one data directory, which keeps older releases from starting. */
  public interface DirectoryFormat {
    /** Blocks until the format of this level, or a newer one, is durable. */
    void raise(FeatureLevel level) throws IOException;
  }

  /** Durably replaces a file in one data directory. */
  public interface FileReplacer {
    void replace(String name, ByteBuffer content) throws IOException;
  }

  private List<FileReplacer> disks;
  private List<DirectoryFormat> formats = List.of();
  private volatile FeatureLevel featureLevel = FeatureLevel.INITIAL;
  private volatile long term;
  private volatile String clusterId = "";
  private long ordinal;
  private boolean onAllDisks;

  private ServerRecord(List<Disk> disks) {
    this.disks =
        disks.stream()
            .<FileReplacer>map(disk -> (name, content) -> WholeFile.replace(disk, name, content))
            .toList();
  }

  /**
   * Reads the record. If the directory has none, the server is new.
   *
   * @throws LeaseFsException CORRUPT if the file cannot be parsed
   */
  public static ServerRecord open(Disk disk) throws IOException {
    return open(List.of(disk));
  }

  /**
   * Reads the record from every data directory. Fails with WRONG_CLUSTER if they name different
   * clusters.
   */
  public static ServerRecord open(List<Disk> disks) throws IOException {

    ServerRecord record = new ServerRecord(disks);
    int copies = 0;
    Exception failure = null;
    for (Disk disk : disks) {
      String cluster = "";
      try {
        if (disk.exists(NAME)) {
          cluster = record.read(disk);
          copies++;
        }
      } catch (IOException | LeaseFsException e) {
        failure = e;
      }
      record.belongsTo(cluster);
    }
    if (copies == 0 && failure instanceof IOException unreadable) {
      throw unreadable;
    }
    if (copies == 0 && failure instanceof LeaseFsException corrupt) {
      throw corrupt;
    }
    record.onAllDisks = copies == disks.size();
    return record;
  }

  private void belongsTo(String cluster) {
    if (clusterId.isEmpty()) {
      clusterId = cluster;
    } else if (!cluster.isEmpty() && !cluster.equals(clusterId)) {
      throw new LeaseFsException(
          ErrorCode.WRONG_CLUSTER,
          "the data directories belong to different clusters: " + clusterId + " and " + cluster,
          "use only directories of one cluster; the file 'server' in each names its cluster");
    }
  }

  /**
   * Reads one directory's record, keeps its term and ordinal if they are higher, and returns its
   * cluster id.
   */
  private String read(Disk disk) throws IOException {
    Matcher matcher = FORM.matcher(WholeFile.readText(disk, NAME, 4096));
    if (!matcher.matches() || !matcher.group(5).equals(crc(matcher.group(1)))) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT, "the file '" + NAME + "' in the data directory is corrupt");
    }
    term = Math.max(term, Long.parseLong(matcher.group(2)));
    ordinal = Math.max(ordinal, matcher.group(4) == null ? 0 : Long.parseLong(matcher.group(4)));
    return matcher.group(3);
  }

  /** Writes the copies through these from now on, one for each directory in service. */
  public void writeThrough(List<FileReplacer> replacers, List<DirectoryFormat> newFormats) {
    disks = List.copyOf(replacers);
    formats = List.copyOf(newFormats);
  }

  /** Writes a copy to a directory that is being added; throws WRONG_CLUSTER if it has another's. */
  public void copyTo(Disk disk) throws IOException {
    ServerRecord copy = open(disk);
    copy.belongsTo(clusterId);
    copy.write(term, clusterId, ordinal);
  }

  public long term() {
    return term;
  }

  /** The cluster id; empty if the server has never joined a cluster. */
  public String clusterId() {
    return clusterId;
  }

  /** The highest stored ordinal of the masters' log, or 0 if there is none. */
  public long ordinal() {
    return ordinal;
  }

  /** Durably stores the term, if it is higher than the stored one. */
  public void storeTerm(long seen) throws IOException {
    if (seen > term) {
      write(seen, clusterId, ordinal);
      term = seen;
    }
  }

  /** Durably stores the cluster id. */
  public void storeCluster(String joined) throws IOException {
    if (!joined.equals(clusterId) || !onAllDisks) {
      write(term, joined, ordinal);
      clusterId = joined;
    }
  }

  /** Durably stores the ordinal, if it is higher than the stored one. */
  public void storeOrdinal(long seen) throws IOException {
    if (seen > ordinal) {
      write(term, clusterId, seen);
      ordinal = seen;
    }
  }

  /** The level whose files this server may write; 0 until a master has answered. Thread-safe. */
  public FeatureLevel featureLevel() {
    return featureLevel;
  }

  /** Adopts the cluster's level, once at least one directory has its format. */
  void storeFeatureLevel(FeatureLevel level) throws IOException {
    List<IOException> failures = new ArrayList<>();
    for (DirectoryFormat format : formats) {
      try {
        format.raise(level);
      } catch (IOException e) {
        failures.add(e);
      }
    }
    if (!failures.isEmpty() && failures.size() == formats.size()) {
      throw failures.getFirst();
    }
    featureLevel = level;
  }

  private void write(long newTerm, String newCluster, long newOrdinal) throws IOException {
    String body =
        "term: " + newTerm + "\ncluster: " + newCluster + "\nordinal: " + newOrdinal + "\n";
    String text = body + "crc32c: " + crc(body) + "\n";
    List<IOException> failures = new ArrayList<>();
    for (FileReplacer disk : disks) {
      try {
        disk.replace(NAME, StandardCharsets.UTF_8.encode(text));
      } catch (IOException e) {
        failures.add(e);
      }
    }
    onAllDisks = failures.isEmpty();
    if (failures.size() == disks.size()) {
      throw failures.getFirst();
    }
  }

  private static String crc(String body) {
    return String.format("%08x", Crc32c.of(ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8))));
  }
}
