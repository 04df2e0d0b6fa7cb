"""Checks what the kernel keeps of a file, and that waiting for it never stops a mount.

usage: page_cache.py DIRECTORY_IN_FIRST_MOUNT SAME_DIRECTORY_IN_SECOND_MOUNT [TEST]...
"""

import ctypes
import fcntl
import mmap
import os
import re
import resource
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PAGE = mmap.PAGESIZE
CALLERS = 1000
KERNEL = tuple(int(number) for number in re.findall(r"\d+", os.uname().release)[:2])
SYNC_FILE_RANGE_WRITE = 2
LIBC = ctypes.CDLL(None, use_errno=True)


def cached_pages(file):
    """Counts the pages of a file that are in the kernel's cache, without reading any."""
    with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY) as mapping:
        resident = (ctypes.c_ubyte * (len(mapping) // PAGE))()
        start = ctypes.addressof(ctypes.c_char.from_buffer(mapping))
        if LIBC.mincore(ctypes.c_void_p(start), ctypes.c_size_t(len(mapping)), resident):
            raise OSError(ctypes.get_errno(), "mincore")
        return sum(page & 1 for page in resident)


class PageCache(unittest.TestCase):
    def setUp(self):
        directory = Path(tempfile.mkdtemp(dir=FIRST))
        self.a = directory / "f"
        self.b = Path(SECOND, directory.name, "f")

    def descriptor(self, path, flags):
        descriptor = os.open(path, flags)
        self.addCleanup(os.close, descriptor)
        return descriptor

    def test_locks_keep_the_pages_until_the_file_changes(self):
        self.a.write_bytes(b"1" * 32 * PAGE)
        with open(self.b, "rb", buffering=0) as file:
            fcntl.flock(file, fcntl.LOCK_SH)
            file.read()
            for lock in fcntl.flock, fcntl.lockf:
                lock(file, fcntl.LOCK_UN)
                lock(file, fcntl.LOCK_SH)
                self.assertEqual(cached_pages(file), 32)
            with open(self.a, "r+b") as writer:
                writer.write(b"2")
            fcntl.flock(file, fcntl.LOCK_SH)
            self.assertEqual(os.pread(file.fileno(), 2, 0), b"21")

    def test_followers_read_only_appended_bytes(self):
        lines = [b"line %03d\n" % number for number in range(50)]
        content = b"".join(lines)
        self.a.touch()

        def follow():
            with open(self.a, "rb", buffering=0) as log:
                seen = b""
                while len(seen) < len(content) and not failed.is_set():
                    seen += log.read(8192)
                return seen

        failed = threading.Event()
        with ThreadPoolExecutor() as pool:
            followers = [pool.submit(follow) for _ in range(3)]
            try:
                with open(self.a, "ab", buffering=0) as log:
                    for line in lines:
                        log.write(line)
            except OSError:
                failed.set()
                raise
            self.assertEqual([follower.result() for follower in followers], [content] * 3)

    def test_followers_read_only_what_another_mount_has_appended(self):
        self.follow_another_mount(os.O_RDONLY)

    def test_followers_that_may_write_read_only_what_another_mount_has_appended(self):
        self.follow_another_mount(os.O_RDWR)

    def follow_another_mount(self, flags):
        """The kernel raises the length, and then drops the pages in order. With many, it reaches the last one late."""
        start = 4096 * PAGE
        with open(self.b, "wb") as log:
            log.truncate(start)
        writer = self.descriptor(self.b, os.O_WRONLY | os.O_APPEND)
        os.write(writer, b"1")
        reader = self.descriptor(self.a, flags)

        def follow(offset):
            deadline = time.monotonic() + 60
            while not (seen := os.pread(reader, 1, offset)) and time.monotonic() < deadline:
                pass
            return seen

        with ThreadPoolExecutor(8) as pool:
            for length in range(start + 1, start + 13):
                os.pread(reader, length, 0)
                followers = pool.map(follow, [length] * 8)
                os.write(writer, b"1")
                self.assertEqual(set(followers), {b"1"})
        os.write(writer, b"2")
        self.assertEqual(os.pread(reader, 3, length), b"12", "the first read after an append")

    def mapped_appender(self, path):
        appender = self.descriptor(path, os.O_RDWR | os.O_APPEND)
        if KERNEL < (6, 6):
            self.skipTest("this kernel cannot map a file that is open for appending")
        return appender, self.enterContext(mmap.mmap(appender, 0))

    def test_the_mapping_of_an_appender_shows_the_appends_of_both_mounts(self):
        content = b"start"
        self.a.write_bytes(content)
        own, mapping = self.mapped_appender(self.a)
        other = self.descriptor(self.b, os.O_WRONLY | os.O_APPEND)
        # Python's slices end at the length that the file had, but the mapping has the whole page.
        start = ctypes.addressof(ctypes.c_char.from_buffer(mapping))
        for number, writer in enumerate([own, other, other, own, own, other]):
            self.assertEqual(ctypes.string_at(start, len(content)), content)
            content += b"line %d" % number
            os.write(writer, b"line %d" % number)
            if writer == other:
                os.fstat(own)
        self.assertEqual(ctypes.string_at(start, len(content)), content)

    def test_an_unlock_sends_what_the_mapping_of_an_appender_has_changed(self):
        self.a.write_bytes(b"old")
        appender, mapping = self.mapped_appender(self.a)
        fcntl.flock(appender, fcntl.LOCK_EX)
        mapping[:] = b"new"
        fcntl.flock(appender, fcntl.LOCK_UN)
        self.assertEqual(self.b.read_bytes(), b"new")

    def test_the_pages_of_a_mapping_do_not_tear_an_append(self):
        """The kernel splits each vector into four requests, and writes the page back between them."""
        self.a.write_bytes(b"-" * 2 * PAGE)
        appender, mapping = self.mapped_appender(self.a)
        other = self.descriptor(self.b, os.O_WRONLY | os.O_APPEND)
        done = threading.Event()

        def repeat(*calls):
            while not done.is_set():
                for call in calls:
                    call()

        def write_back():
            LIBC.sync_file_range(appender, ctypes.c_int64(0), ctypes.c_int64(PAGE), SYNC_FILE_RANGE_WRITE)

        with ThreadPoolExecutor() as pool:
            rivals = [
                pool.submit(repeat, lambda: mapping.__setitem__(0, ord("-")), write_back),
                pool.submit(repeat, lambda: os.write(other, b"-")),
            ]
            try:
                for _ in range(30):
                    os.writev(appender, [b"x"] * 1000)
            finally:
                done.set()
            for rival in rivals:
                rival.result()
        self.assertEqual([len(run) for run in self.b.read_bytes().split(b"-") if len(run) % 1000], [])
        self.assertEqual(self.b.read_bytes().count(b"x"), 30_000)

    def test_direct_reads_see_direct_writes_of_another_mount(self):
        self.a.write_bytes(b"0" * 8 * PAGE)
        writer = self.descriptor(self.a, os.O_WRONLY | os.O_DIRECT)
        reader = self.descriptor(self.b, os.O_RDONLY)
        fcntl.fcntl(reader, fcntl.F_SETFL, os.O_DIRECT)
        for number in range(10):  # The last two make the file longer.
            os.pread(reader, PAGE, max(0, number - 1) * PAGE)
            os.pwrite(writer, b"1" * PAGE, number * PAGE)
            self.assertEqual(os.pread(reader, PAGE, number * PAGE), b"1" * PAGE)

    def test_a_thousand_readers_with_locks_beside_a_writer(self):
        """While a writer has the file open, each lock drops the pages that others are reading."""
        self.a.write_bytes(b"1" * 64 * PAGE)
        os.pwrite(self.descriptor(self.b, os.O_WRONLY | os.O_DIRECT), b"1", 0)
        together = threading.Barrier(CALLERS)

        def read(number):
            with open(self.a, "rb", buffering=0) as file:
                together.wait()
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
                return os.pread(file.fileno(), 1, number % 64 * PAGE)

        with ThreadPoolExecutor(CALLERS) as pool:
            self.assertEqual(set(pool.map(read, range(CALLERS))), {b"1"})

    def test_a_thousand_callers_wait_for_one_lock(self):
        self.a.touch()
        together = threading.Barrier(CALLERS + 1)
        events = []

        def hold(number):
            with open(self.a, "rb", buffering=0) as file:
                together.wait()
                fcntl.flock(file, fcntl.LOCK_EX)
                events.append(number)
                os.fstat(file.fileno())
                events.append(number)
                fcntl.flock(file, fcntl.LOCK_UN)

        with ThreadPoolExecutor(CALLERS) as pool:
            with open(self.b, "rb") as first:
                fcntl.flock(first, fcntl.LOCK_EX)
                holders = pool.map(hold, range(CALLERS))
                together.wait()
            list(holders)
        self.assertEqual(events[0::2], events[1::2])
        self.assertEqual(sorted(events[0::2]), list(range(CALLERS)))


if __name__ == "__main__":
    FIRST, SECOND = sys.argv[1:3]
    resource.setrlimit(resource.RLIMIT_NOFILE, (2 * CALLERS, 2 * CALLERS))
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
