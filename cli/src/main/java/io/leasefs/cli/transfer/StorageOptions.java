package io.leasefs.cli.transfer;

import io.leasefs.cli.output.Quantities;
import io.leasefs.client.CreateOptions;
import io.leasefs.common.model.Durability;
import io.leasefs.common.text.Printable;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Option;

/** The options of put and sync that say how new files are stored. */
final class StorageOptions {
  @Option(
      names = "--replication",
      paramLabel = "N",
      description = "Number of replicas, 1 to 16. Default: the directory's or the cluster's.")
  int replication;

  @Option(
      names = "--chunk-size",
      paramLabel = "SIZE",
      description = "Chunk size, 1MiB to 1GiB. Default: the directory's or the cluster's.")
  private String chunkSize = "0";

  @Option(
      names = "--sync",
      description = "Give new files the durability 'synced', which fsyncs every write.")
  private boolean sync;

  /** Turns the options of a source into those of its copy: only the mode is kept. */
  UnaryOperator<CreateOptions> settings(boolean parents) {
    long chunkBytes = Quantities.parseSize(chunkSize);
    Durability durability = sync ? Durability.SYNCED : Durability.ON_CLOSE;
    return source ->
        new CreateOptions(parents, replication, chunkBytes, durability, source.creationMode());
  }

  /** These options as they would be typed, each after a space; empty if none was given. */
  String typed() {
    return (replication == 0 ? "" : " --replication " + replication)
        + (chunkSize.equals("0") ? "" : " --chunk-size " + Printable.shellWord(chunkSize))
        + (sync ? " --sync" : "");
  }
}
