package io.leasefs.tools.features;

import static io.leasefs.tools.features.Interface.DISK;
import static io.leasefs.tools.features.Interface.MOUNT;
import static io.leasefs.tools.features.Steps.answered;
import static io.leasefs.tools.features.Steps.both;
import static io.leasefs.tools.features.Steps.count;
import static io.leasefs.tools.features.Steps.digest;
import static io.leasefs.tools.features.Steps.directories;
import static io.leasefs.tools.features.Steps.download;
import static io.leasefs.tools.features.Steps.each;
import static io.leasefs.tools.features.Steps.every;
import static io.leasefs.tools.features.Steps.filled;
import static io.leasefs.tools.features.Steps.holds;
import static io.leasefs.tools.features.Steps.md5;
import static io.leasefs.tools.features.Steps.read;
import static io.leasefs.tools.features.Steps.samples;
import static io.leasefs.tools.features.Steps.select;
import static io.leasefs.tools.features.Steps.upload;
import static io.leasefs.tools.features.Steps.walk;
import static io.leasefs.tools.features.Steps.write;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Versioning;
import io.leasefs.tools.features.Input.Shape;
import io.leasefs.tools.features.Job.Check;
import io.leasefs.tools.features.Job.Work;
import io.leasefs.tools.features.Steps.PerFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The table of jobs. In its lambdas, {@code r} is the {@link Run} and {@code f} a file's path. */
final class Jobs {
  private static final int HEAD_BYTES = 50;
  private static final byte[] NO_BODY = {};
  private static final byte[] VALUE = {'v'};
  private static final Acl ACL = Acl.parse("u::rwx,u:alice:rwx,g::r-x,o::r-x");

  private static final PerFile<byte[]> HEAD = (r, f) -> Arrays.copyOf(r.content(f), HEAD_BYTES);
  private static final Work NOTHING = _ -> {};
  private static final Work FILLED = filled(Run::content);
  private static final Work WITH_TARGET =
      both(FILLED, r -> Files.createDirectory(r.view(r.copy(r.tree))));
  private static final Work SNAPSHOT = r -> r.client.snapshots().create(r.tree, "s");

  private static final Check STORED = holds(Run::view, Run::content);
  private static final Check COPIED = holds((r, f) -> r.view(r.copy(f)), Run::content);
  private static final Check DELETED = r -> count(r.view(r.tree)) == 0;
  private static final Check NAMED = r -> answered(r, r.files);

  private Jobs() {}

  static List<Job> all() {
    return Stream.of(writes(), reads(), lookups(), moves(), attributes(), snapshots())
        .flatMap(List::stream)
        .toList();
  }

  private static List<Job> writes() {
    Job write =
        new Job("write", Shape.TREE, NOTHING, STORED)
            .path(write(Run::content))
            .cli("leasefs put -r -f $S $T")
            .s3(each((r, f) -> r.bed.s3.send("PUT", f, Map.of(), r.content(f))))
            .java(upload(Run::content))
            .hadoop(each((r, f) -> write(r.bed.hadoop().call("create", f), r.content(f))));
    Job overwrite = new Job("overwrite", Shape.TREE, filled(HEAD), STORED, write.work());
    PerFile<byte[]> tail =
        (r, f) -> {
          byte[] all = r.content(f);
          return Arrays.copyOfRange(all, HEAD_BYTES, all.length);
        };
    return List.of(
        write,
        write.variant("flat", Shape.FLAT),
        write.variant("250k", Shape.BELOW_256K),
        write.variant("260k", Shape.ABOVE_256K),
        write.variant("1m", Shape.AROUND_1M),
        write.variant("large", Shape.ONE_LARGE),
        write.variant("quota", r -> r.client.setQuota(r.top, new Quota(1L << 40, 1L << 30))),
        write.variant("acl", r -> r.client.setAcl(r.top, ACL.withDefaults(ACL.access()))),
        new Job("write-archive", Shape.TREE, NOTHING, STORED)
            .shell("cp -a $S $T")
            .cli("leasefs put -a $S $T"),
        overwrite,
        overwrite.variant("snapshot", SNAPSHOT),
        overwrite.variant(
            "versioned", r -> r.client.versions().setState(r.top, Versioning.State.ENABLED)),
        new Job("append", Shape.FEW, filled(HEAD), STORED)
            .path(each((r, f) -> Files.write(r.path(f), tail.apply(r, f), APPEND)))
            .java(each((r, f) -> write(r.client.newAppendStream(f), tail.apply(r, f))))
            .hadoop(each((r, f) -> write(r.bed.hadoop().call("append", f), tail.apply(r, f)))),
        new Job("truncate", Shape.FEW, FILLED, holds(Run::view, HEAD))
            .path(each(Jobs::truncate))
            .cli("xargs leasefs truncate -s " + HEAD_BYTES)
            .java(each((r, f) -> r.client.truncate(f, HEAD_BYTES)))
            .hadoop(each((r, f) -> r.bed.hadoop().call("truncate", f, (long) HEAD_BYTES))),
        new Job("sync", Shape.TREE, both(FILLED, r -> Files.delete(r.view(first(r)))), STORED)
            .path(each(Jobs::sync))
            .cli("leasefs sync --checksum $S $T/t"));
  }

  private static List<Job> reads() {
    PerFile<byte[]> path = (r, f) -> Files.readAllBytes(r.path(f));
    PerFile<byte[]> s3 = (r, f) -> r.bed.s3.send("GET", f, Map.of(), NO_BODY);
    PerFile<byte[]> java = (r, f) -> read(r.client.newInputStream(f));
    PerFile<byte[]> hadoop = (r, f) -> read(r.bed.hadoop().call("open", f));
    Job read =
        new Job("read", Shape.TREE, FILLED, holds(Run::local, Run::content))
            .path(download(path))
            .cli("leasefs get -r $T/t $L/t")
            .s3(download(s3))
            .java(download(java))
            .hadoop(download(hadoop));
    Check digested = r -> answered(r, r.each(f -> md5(r.content(f)) + "  " + f));
    return List.of(
        read,
        read.variant("1m", Shape.AROUND_1M),
        read.variant("large", Shape.ONE_LARGE),
        new Job("read-random", Shape.ONE_LARGE, FILLED, Jobs::isSampled)
            .path(Jobs::samplePath)
            .s3(Jobs::sampleS3)
            .java(Jobs::sampleJava)
            .hadoop(Jobs::sampleHadoop),
        new Job("md5", Shape.TREE, FILLED, digested)
            .path(digest(path))
            .cli("xargs leasefs md5sum")
            .s3(digest(s3))
            .java(digest(java))
            .hadoop(digest(hadoop)));
  }

  private static List<Job> lookups() {
    Job walk =
        new Job("walk", Shape.MANY, FILLED, NAMED)
            .path(r -> r.answers.addAll(walk(r.path(r.tree))))
            .cli("leasefs find $T/t -type f")
            .s3(r -> r.answers.addAll(r.bed.s3.list(r.top)))
            .java(r -> walk(r, r.tree))
            .hadoop(r -> r.answers.addAll(r.bed.hadoop().listFiles(r.tree)));
    String fileNames = " | awk '/^-/ { print $NF }'";
    Work statPath = select((r, f) -> Files.isRegularFile(r.path(f)));
    Work statS3 = select((r, f) -> r.bed.s3.head(f) == 200);
    Check namedTenTimes =
        r -> answered(r, Collections.nCopies(10, r.files).stream().flatMap(List::stream).toList());
    return List.of(
        walk,
        walk.variant("flat", Shape.MANY_FLAT),
        new Job("ls", Shape.MANY, FILLED, NAMED)
            .shell("ls -lR $T/t" + fileNames)
            .cli("leasefs ls -R $T/t" + fileNames),
        new Job("stat", Shape.TREE, FILLED, NAMED)
            .path(statPath)
            .cli("xargs leasefs stat --format '{path}'")
            .s3(statS3)
            .java(select((r, f) -> r.client.exists(f)))
            .hadoop(select((r, f) -> (boolean) r.bed.hadoop().call("exists", f))),
        new Job("stat-cached", Shape.TREE, FILLED, namedTenTimes)
            .by(tenTimes(statPath), DISK, MOUNT)
            .s3(tenTimes(statS3))
            .java(tenTimes(select((r, f) -> r.bed.cachingClient.exists(f)))),
        new Job("stat-missing", Shape.TREE, FILLED, NAMED)
            .path(select((r, f) -> Files.notExists(r.path(f + ".h"))))
            .s3(select((r, f) -> r.bed.s3.head(f + ".h") == 404))
            .java(select((r, f) -> !r.client.exists(f + ".h")))
            .hadoop(select((r, f) -> !(boolean) r.bed.hadoop().call("exists", f + ".h"))),
        new Job("lock", Shape.FEW, FILLED, NAMED)
            .by(select(Jobs::lockPath), DISK, MOUNT)
            .java(select(Jobs::lockJava)));
  }

  private static List<Job> moves() {
    Work makeDirectories = directories((r, d) -> Files.createDirectory(r.path(r.copy(d))));
    Job delete =
        new Job("delete", Shape.TREE, FILLED, DELETED)
            .path(each((r, f) -> Files.delete(r.path(f))))
            .cli("leasefs find --yes $T/t -type f -delete")
            .s3(r -> r.bed.s3.delete(r.top, r.files))
            .java(each((r, f) -> r.client.delete(f)))
            .hadoop(each((r, f) -> r.bed.hadoop().call("delete", f, false)));
    return List.of(
        new Job("copy", Shape.TREE, FILLED, COPIED)
            .path(both(makeDirectories, each((r, f) -> Files.copy(r.path(f), r.path(r.copy(f))))))
            .cli("leasefs cp -r $T/t $T/c")
            .s3(
                each((r, f) ->
                    r.bed.s3.send("PUT", r.copy(f), Map.of("x-amz-copy-source", f), NO_BODY))),
        new Job("clone", Shape.TREE, FILLED, COPIED)
            .by(r -> r.shell("cp -r $T/t $T/c"), DISK)
            .cli("leasefs cp -r --reflink=always $T/t $T/c")
            .java(r -> r.client.clone(r.tree, r.copy(r.tree))),
        new Job("rename", Shape.FLAT, WITH_TARGET, r -> COPIED.test(r) && DELETED.test(r))
            .path(each((r, f) -> Files.move(r.path(f), r.path(r.copy(f)))))
            .cli("xargs leasefs mv -t $T/c")
            .java(each((r, f) -> r.client.rename(f, r.copy(f), false)))
            .hadoop(
                each((r, f) ->
                    r.bed.hadoop().call("rename", f, r.bed.hadoop().create("fs.Path", r.copy(f))))),
        new Job("link", Shape.FLAT, WITH_TARGET, COPIED)
            .path(each((r, f) -> Files.createLink(r.path(r.copy(f)), r.path(f))))
            .java(each((r, f) -> r.client.createLink(r.copy(f), f))),
        delete,
        delete.variant("sync", Shape.FLAT).cli("leasefs sync --yes --delete $L $T/t"),
        new Job("delete-tree", Shape.TREE, FILLED, DELETED)
            .by(r -> r.shell("rm -r $T/t"), DISK)
            .cli("leasefs rm -r -f $T/t")
            .java(r -> r.client.delete(r.tree, true, false))
            .hadoop(r -> r.bed.hadoop().call("delete", r.tree, true)));
  }

  private static List<Job> attributes() {
    var mode = PosixFilePermissions.fromString("rwx------");
    Check hasMode = every((r, f) -> Files.getPosixFilePermissions(r.view(f)).equals(mode));
    Check hasOwner = every((r, f) -> r.client.stat(f).owner().equals("alice"));
    Check hasAcl = every((r, f) -> r.client.stat(f).acl().toString().contains("alice"));
    Check hasXattr =
        every((r, f) ->
            Files.readAttributes(r.view(f), "user:*").get("k") instanceof byte[] value
                && Arrays.equals(value, VALUE));
    return List.of(
        new Job("chmod", Shape.TREE, FILLED, hasMode)
            .path(each((r, f) -> Files.setPosixFilePermissions(r.path(f), mode)))
            .cli("leasefs chmod -R 700 $T/t")
            .java(each((r, f) -> r.client.setMode(f, 0700)))
            .hadoop(
                each((r, f) ->
                    r.bed
                        .hadoop()
                        .call(
                            "setPermission",
                            f,
                            r.bed.hadoop().create("fs.permission.FsPermission", (short) 0700)))),
        new Job("chown", Shape.TREE, FILLED, hasOwner)
            .cli("leasefs chown -R alice:staff $T/t")
            .java(each((r, f) -> r.client.setOwner(f, "alice", "staff")))
            .hadoop(each((r, f) -> r.bed.hadoop().call("setOwner", f, "alice", "staff"))),
        new Job("setfacl", Shape.TREE, FILLED, hasAcl)
            .cli("leasefs setfacl -R -m user:alice:rwx $T/t")
            .java(each((r, f) -> r.client.setAcl(f, ACL))),
        new Job("xattr", Shape.TREE, FILLED, hasXattr)
            .path(each((r, f) -> Files.setAttribute(r.path(f), "user:k", VALUE)))
            .java(each((r, f) -> r.client.setXattr(f, "user.k", VALUE)))
            .hadoop(each((r, f) -> r.bed.hadoop().call("setXAttr", f, "user.k", VALUE))));
  }

  private static List<Job> snapshots() {
    PerFile<Path> inSnapshot = (r, f) -> r.view(f.replace(r.tree, r.tree + "/.snapshot/s"));
    Job snapshot =
        new Job("snapshot", Shape.TREE, FILLED, holds(inSnapshot, Run::content))
            .cli("leasefs snapshot create $T/t s")
            .java(SNAPSHOT)
            .hadoop(r -> r.bed.hadoop().call("createSnapshot", r.tree, "s"));
    Work emptied = both(both(FILLED, SNAPSHOT), each((r, f) -> r.client.delete(f)));
    return List.of(
        snapshot,
        snapshot.variant("large", Shape.ONE_LARGE),
        new Job("restore", Shape.TREE, emptied, STORED)
            .cli("leasefs restore --yes $T/t --id s")
            .java(r -> r.client.snapshots().restore(r.tree, "s")));
  }

  private static String first(Run r) {
    return r.files.getFirst();
  }

  private static Work tenTimes(Work work) {
    return Collections.nCopies(10, work).stream().reduce(NOTHING, Steps::both);
  }

  private static void truncate(Run r, String f) throws IOException {
    try (FileChannel channel = FileChannel.open(r.path(f), WRITE)) {
      channel.truncate(HEAD_BYTES);
    }
  }

  private static void sync(Run r, String f) throws IOException {
    byte[] wanted = r.content(f);
    if (!Files.exists(r.path(f)) || !Arrays.equals(Files.readAllBytes(r.path(f)), wanted)) {
      Files.write(r.path(f), wanted);
    }
  }

  private static boolean lockPath(Run r, String f) throws IOException {
    try (FileChannel channel = FileChannel.open(r.path(f));
        var lock = channel.lock(0, Long.MAX_VALUE, /* shared= */ true)) {
      return lock.isValid();
    }
  }

  private static boolean lockJava(Run r, String f) {
    try (var lock = r.client.locks().acquire(f.substring(f.lastIndexOf('/') + 1))) {
      return lock.isHeld();
    }
  }

  private static boolean isSampled(Run r) throws IOException {
    ByteBuffer all = ByteBuffer.wrap(r.content(first(r)));
    return answered(r, samples(r, (at, into) -> all.get((int) at, into)));
  }

  private static void samplePath(Run r) throws IOException {
    try (FileChannel in = FileChannel.open(r.path(first(r)))) {
      r.answers.addAll(
          samples(
              r,
              (at, into) ->
                  Channels.newInputStream(in.position(at)).readNBytes(into, 0, into.length)));
    }
  }

  private static void sampleS3(Run r) throws IOException {
    r.answers.addAll(
        samples(
            r,
            (at, into) -> {
              var range = Map.of("range", "bytes=" + at + "-" + (at + into.length - 1));
              ByteBuffer.wrap(into).put(r.bed.s3.send("GET", first(r), range, NO_BODY));
            }));
  }

  private static void sampleJava(Run r) throws IOException {
    try (var in = r.client.open(first(r))) {
      r.answers.addAll(samples(r, (at, into) -> in.readFully(at, ByteBuffer.wrap(into))));
    }
  }

  private static void sampleHadoop(Run r) throws IOException {
    HadoopFiles hadoop = r.bed.hadoop();
    try (Closeable in = (Closeable) hadoop.call("open", first(r))) {
      r.answers.addAll(
          samples(
              r, (at, into) -> hadoop.invoke(in, "fs.PositionedReadable", "readFully", at, into)));
    }
  }
}
