"""Checks that refused writes, outages and races give no wrong result on a mount.

usage: faults.py LEASEFS CLUSTER_JSON FIRST_MOUNT SECOND_MOUNT SECOND_MOUNT_PID

Both mounts show the root of the cluster, and the first has a short --timeout.
"""

import contextlib
import ctypes
import errno
import fcntl
import json
import mmap
import os
import signal
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path


@contextlib.contextmanager
def frozen(*pids):
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


def chunkservers():
    return [server["pid"] for server in json.loads(Path(CLUSTER).read_text())["chunkservers"]]


class Faults(unittest.TestCase):
    def setUp(self):
        self.a = Path(tempfile.mkdtemp(dir=FIRST))
        self.b = Path(SECOND, self.a.name)

    def open(self, path, flags):
        descriptor = os.open(path, flags)
        self.addCleanup(os.close, descriptor)
        return descriptor

    def on_both(self, function, *arguments):
        with ThreadPoolExecutor() as pool:
            return list(pool.map(function, (self.a, self.b), *arguments))

    def test_refused_write_is_reported_to_its_writer_and_never_shown(self):
        (self.a / "f").write_bytes(b"old")
        (self.a / "f").read_bytes()
        subprocess.run([LEASEFS, "quota", "set", "--bytes", "10KiB", "/" + self.a.name], check=True)
        reader = self.open(self.a / "f", os.O_RDONLY)
        writer = os.open(self.a / "f", os.O_WRONLY)
        os.write(writer, b"new" * 10000)
        subprocess.run(["true"], check=True)  # The child closes its copy of the descriptor.
        for call in os.fsync, os.close:
            with self.assertRaises(OSError) as caught:
                call(writer)
            self.assertEqual(caught.exception.errno, errno.EDQUOT)
        stored = (self.b / "f").read_bytes()
        self.assertEqual(os.pread(reader, 30000, 0), stored)
        self.assertEqual((self.a / "f").read_bytes(), stored)

    def test_loss_within_a_large_write_fails_the_rest_of_it(self):
        (self.a / "f").write_bytes(b"old")
        subprocess.run([LEASEFS, "quota", "set", "--bytes", "10KiB", "/" + self.a.name], check=True)
        data = b"x" * (32 << 20)
        writer = os.open(self.a / "f", os.O_WRONLY)
        self.assertLess(os.write(writer, data), len(data))
        subprocess.run([LEASEFS, "quota", "set", "--bytes", "1GiB", "/" + self.a.name], check=True)
        with self.assertRaises(OSError) as caught:
            os.write(writer, b"rest")
        self.assertEqual(caught.exception.errno, errno.EDQUOT)
        self.assertRaises(OSError, os.close, writer)
        self.assertNotIn(0, (self.b / "f").read_bytes())

    def test_close_waits_while_a_child_closes_too(self):
        (self.a / "f").write_bytes(b"..")
        for n in range(15):
            descriptor = os.open(self.a / "f", os.O_WRONLY)
            os.write(descriptor, b"%2d" % n)
            child = os.fork()
            if child == 0:
                os._exit(0)
            time.sleep(0.002 * (n % 5 + 1))
            os.close(descriptor)
            self.assertEqual((self.b / "f").read_bytes(), b"%2d" % n)
            os.waitpid(child, 0)

    def test_unlock_writes_back_a_mapping(self):
        (self.a / "f").write_bytes(b"." * 4096)
        first, second = self.open(self.a / "f", os.O_RDWR), self.open(self.b / "f", os.O_RDWR)
        with mmap.mmap(first, 4096) as view:
            fcntl.flock(first, fcntl.LOCK_EX)
            view[:4] = b"AAAA"
            fcntl.flock(first, fcntl.LOCK_UN)
            fcntl.flock(second, fcntl.LOCK_EX)
            self.assertEqual(os.pread(second, 4, 0), b"AAAA")

    def test_append_that_the_kernel_splits_is_atomic(self):
        def append(directory, letter):
            vectored = self.open(directory / "log", os.O_WRONLY | os.O_APPEND)
            late = self.open(directory / "log", os.O_WRONLY)
            fcntl.fcntl(late, fcntl.F_SETFL, os.O_APPEND)
            for _ in range(25):
                os.writev(vectored, [letter * 10] * 299 + [letter * 9 + b"\n"])
                os.write(late, letter * 2999 + b"\n")

        (self.a / "log").touch()
        self.on_both(append, (b"a", b"b"))
        lines = sorted((self.a / "log").read_bytes().splitlines())
        self.assertTrue(lines == [b"a" * 2999] * 50 + [b"b" * 2999] * 50)

    def test_synchronous_append_is_synced(self):
        # Tracing slows the chunkservers, and can cost them their leases. The second mount waits for new ones.
        (self.b / "log").write_bytes(b"old")
        log = self.open(self.b / "log", os.O_WRONLY | os.O_APPEND | os.O_DSYNC)
        os.write(log, b"first")
        pids = chunkservers()
        # A full pipe would stop the traced threads.
        with tempfile.NamedTemporaryFile("r") as trace:
            command = ["strace", "-f", "-o", trace.name, "-e", "trace=fsync,fdatasync", "-p", " ".join(map(str, pids))]
            with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tracer:
                try:
                    for _ in pids:
                        self.assertIn("attached", tracer.stderr.readline())
                    for _ in range(20):
                        os.write(log, b"line")
                finally:
                    tracer.terminate()
                    tracer.communicate()
            self.assertGreaterEqual(trace.read().count("sync("), 3 * 20)
        subprocess.run([LEASEFS, "wait", "--for", "healthy"], check=True)

    def test_listing_shows_entries_while_earlier_ones_are_removed(self):
        count = 1100  # More than one page of the listing.
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda n: os.symlink("x", self.a / f"entry-{n:08}"), range(count)))
        directory = self.open(self.a, os.O_RDONLY)
        buffer = ctypes.create_string_buffer(2048)
        seen = []
        while (size := ctypes.CDLL(None).getdents64(directory, buffer, len(buffer))) > 0:
            at = 0
            while at < size:
                seen.append(ctypes.string_at(ctypes.addressof(buffer) + at + 19))
                at += struct.unpack_from("H", buffer, at + 16)[0]
            os.unlink(seen[-1], dir_fd=directory)
        self.assertEqual((len(seen), len(set(seen))), (count + 2, count + 2))

    def test_close_keeps_the_times(self):
        for flags in os.O_CREAT, os.O_APPEND, 0:
            descriptor = os.open(self.a / "f", os.O_WRONLY | flags)
            os.write(descriptor, b"data")
            before = os.fstat(descriptor)
            time.sleep(0.1)
            os.close(descriptor)
            time.sleep(0.3)  # The master seals the chunk after the close.
            after = os.stat(self.b / "f")
            self.assertEqual(after.st_mtime_ns, before.st_mtime_ns)
            self.assertEqual(after.st_ctime_ns, before.st_ctime_ns)

    def test_truncation_sets_the_time_of_an_empty_file(self):
        (self.a / "stamp").touch()
        os.utime(self.a / "stamp", (5, 5))
        stamp = self.open(self.a / "stamp", os.O_WRONLY | os.O_TRUNC)
        self.assertGreater(os.stat(self.b / "stamp").st_mtime, 5)
        os.utime(stamp, (5, 5))
        os.unlink(self.a / "stamp")
        os.ftruncate(stamp, 0)
        self.assertGreater(os.fstat(stamp).st_mtime, 5)

    def test_exclusive_creation_gives_success_or_eexist(self):
        def compete(directory):
            for _ in range(150):
                with contextlib.suppress(FileExistsError):
                    os.close(os.open(directory / "lock", os.O_WRONLY | os.O_CREAT | os.O_EXCL))
                    os.unlink(directory / "lock")

        self.on_both(compete)
        self.assertEqual(os.listdir(self.a), [])

    def test_names_must_be_utf8_and_may_contain_the_replacement_character(self):
        (self.a / "caf\ufffd").touch()
        self.assertEqual(os.listdir(self.b), ["caf\ufffd"])
        with self.assertRaises(OSError) as caught:
            os.mkdir(bytes(self.a) + b"/caf\xe9")
        self.assertEqual(caught.exception.errno, errno.EILSEQ)

    def test_killed_writer_does_not_wait_for_a_frozen_mount(self):
        # It starts first, so that it inherits no descriptor of the mount that is frozen.
        script = 'read && echo line >>"$0"'
        with subprocess.Popen(["bash", "-c", script, self.a / "f"], stdin=subprocess.PIPE) as writer:
            stream = os.open(self.b / "f", os.O_WRONLY | os.O_CREAT)
            os.write(stream, b"streamed")
            with frozen(SECOND_PID):
                writer.stdin.write(b"\n")
                writer.stdin.flush()
                time.sleep(1)
                writer.terminate()
                self.assertEqual(writer.wait(20), -signal.SIGTERM)
        # The mount was frozen for about as long as its lease, so it may have lost the write.
        try:
            os.close(stream)
        except OSError as failure:
            self.assertEqual(failure.errno, errno.EIO)
        else:
            self.assertEqual((self.a / "f").read_bytes()[:8], b"streamed")

    def test_killed_writer_does_not_wait_for_its_timeout(self):
        (self.b / "log").write_bytes(b"old")
        command = ["dd", f"of={self.b}/log", "bs=4", "oflag=append,dsync", "conv=notrunc"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0) as writer:
            with frozen(*chunkservers()):
                writer.stdin.write(b"line")
                time.sleep(1)
                writer.terminate()
                # The second mount waits 30 s for the chunkservers.
                self.assertEqual(writer.wait(20), -signal.SIGTERM)
        subprocess.run([LEASEFS, "wait", "--for", "healthy"], check=True)

    def test_outage_gives_no_short_file(self):
        (self.a / "log").touch()
        log = os.open(self.a / "log", os.O_WRONLY | os.O_APPEND)
        os.write(log, b"line")
        os.fsync(log)  # Otherwise the close would need the chunkservers.
        # The close then leaves a chunk whose length only the replicas know.
        with frozen(*chunkservers()):
            os.close(log)
            try:
                with open(self.a / "log", "rb") as file:
                    self.assertEqual(file.read(), b"line")
            except OSError as failure:
                self.assertEqual(failure.errno, errno.EIO)
        subprocess.run([LEASEFS, "wait", "--for", "healthy"], check=True)
        self.assertEqual((self.b / "log").read_bytes(), b"line")


if __name__ == "__main__":
    LEASEFS, CLUSTER, FIRST, SECOND, SECOND_PID = *sys.argv[1:5], int(sys.argv[5])
    unittest.main(argv=sys.argv[:1] + sys.argv[6:])
