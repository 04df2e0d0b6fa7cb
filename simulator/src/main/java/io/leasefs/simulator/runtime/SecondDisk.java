package io.leasefs.simulator.runtime;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.util.List;

/** A second data directory on a machine's disk, with which it shares crashes, stalls and space. */
public record SecondDisk(SimulatedDisk disk) implements Disk {
  public static final String PATH = "disk2";

  /** A file's name within whichever data directory has it. */
  public static String relative(String name) {
    return name.startsWith(PATH + "/") ? name.substring(PATH.length() + 1) : name;
  }

  /** The name of one of its files on the machine's disk. */
  public static String path(String name) {
    return name.isEmpty() ? PATH : PATH + "/" + name;
  }

  @Override
  public DiskFile open(String name, boolean create) throws IOException {
    return disk.open(path(name), create);
  }

  @Override
  public boolean exists(String name) throws IOException {
    return disk.exists(path(name));
  }

  @Override
  public void delete(String name) throws IOException {
    disk.delete(path(name));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    disk.rename(path(from), path(to));
  }

  @Override
  public boolean reflink(String from, String to) throws IOException {
    return disk.reflink(path(from), path(to));
  }

  @Override
  public boolean hasSharedBlocks(String name) throws IOException {
    return disk.hasSharedBlocks(path(name));
  }

  @Override
  public void createFolder(String name) throws IOException {
    disk.createFolder(path(name));
  }

  @Override
  public List<String> list(String folder) throws IOException {
    return disk.list(path(folder));
  }

  @Override
  public void forceFolder(String folder) throws IOException {
    disk.forceFolder(path(folder));
  }

  @Override
  public void forceAll() throws IOException {
    disk.forceAll(PATH);
  }

  @Override
  public void probe(String name) throws IOException {
    disk.probe(path(name));
  }

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public long totalBytes() throws IOException {
    return disk.totalBytes();
  }

  @Override
  public long completedRequests() {
    return disk.completedRequests();
  }
}
