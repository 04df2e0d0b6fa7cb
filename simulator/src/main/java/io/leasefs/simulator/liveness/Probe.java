package io.leasefs.simulator.liveness;

import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.workload.StoredFiles;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Why a new client could not write a new file, or could not read the existing ones. */
record Probe(Optional<String> writeFailure, Map<StoredFiles.Entry, String> readFailures) {
  static Probe run(Driver driver, StoredFiles files) {
    ClientStack client = driver.newClient(Driver.User.NEWCOMER);
    Map<StoredFiles.Entry, CompletableFuture<?>> reads = new LinkedHashMap<>();
    files.entries().forEach(file -> reads.put(file, files.read(client, file)));
    Optional<String> writeFailure =
        describe(
            driver,
            "writing a new file",
            files.writeNewFile(client).thenCompose(file -> files.moveToTrash(client, file)));
    Map<StoredFiles.Entry, String> readFailures = new LinkedHashMap<>();
    reads.forEach((file, read) ->
        describe(driver, "reading " + file.path(), read)
            .ifPresent(why -> readFailures.put(file, why)));
    Probe probe = new Probe(writeFailure, readFailures);
    driver.loop.note("PROBE " + probe.anyFailure().orElse("succeeds"));
    return probe;
  }

  static Optional<String> describe(Driver driver, String what, CompletableFuture<?> call) {
    return driver.failureOf(what, call).map(failure -> what + " fails: " + failure.getMessage());
  }

  Optional<String> anyFailure() {
    return writeFailure.or(() -> readFailures.values().stream().findFirst());
  }

  /** A failure to read one of these files. */
  Optional<String> readFailure(List<StoredFiles.Entry> files) {
    return files.stream().flatMap(file -> Stream.ofNullable(readFailures.get(file))).findFirst();
  }
}
