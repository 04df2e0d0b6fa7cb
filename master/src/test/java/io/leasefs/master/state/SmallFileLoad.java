package io.leasefs.master.state;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Reserved;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;

/** Applies the operations of one client that stores files of 4 KiB on three servers. */
final class SmallFileLoad {
  static final int FILES_PER_DIRECTORY = 500;

  private final Function<Operation, OperationResult> log;
  private final List<Placement> places = new ArrayList<>();
  private final Random random = new Random(1);
  private long sequence;
  private int files;

  SmallFileLoad(Function<Operation, OperationResult> log) {
    this.log = log;
    for (String name : List.of("a", "b", "c")) {
      ServerId server = new ServerId(name);
      DiskId disk = new DiskId(name + "-disk");
      var registered =
          (OperationResult.Registered)
              apply(
                  new Operation.RegisterServer(
                      server,
                      Endpoints.of(new ServerAddress("127.0.0.1", 0)),
                      "rack",
                      1,
                      1,
                      Lineage.UNKNOWN,
                      "boot",
                      10,
                      List.of(disk),
                      0));
      places.add(new Placement(server, disk, 1, registered.session()));
    }
  }

  /** File names have 16 bytes. */
  static FilePath path(int file) {
    return new FilePath("/d" + file / FILES_PER_DIRECTORY + "/file" + (10_000_000 + file) + ".dat");
  }

  List<Placement> places() {
    return places;
  }

  void fill(int count) {
    for (int end = files + count; files < end; ) {
      var reserved =
          (Reserved) apply(new Operation.ReserveChunks(call(), Math.min(end - files, 250), places));
      List<SmallFiles.Change> puts = new ArrayList<>();
      for (int i = 0; i < reserved.count(); i++) {
        puts.add(
            new SmallFiles.Put(
                new SmallFiles.Create(
                    path(files++), true, 3, 64 << 20, Durability.REPLICATED, 0644),
                Optional.of(
                    new SmallFiles.Content(
                        new ChunkHandle(reserved.firstChunk() + i), 4096, random.nextInt())),
                false,
                Optional.empty(),
                PublishOptions.NONE));
      }
      apply(
          new Operation.WriteFiles(
              call(), new SmallFiles.Batch(puts, List.of(), false), "", sequence, 0));
    }
  }

  OperationResult.Value apply(Operation operation) {
    return log.apply(operation).valueOrThrow();
  }

  ClientCall call() {
    sequence++;
    return new ClientCall(new RequestId(new ClientId(1, 1), sequence, sequence, 0), 60, 0);
  }
}
