"""Checks what one mount sees of another's changes.

usage: two_mounts.py DIRECTORY_IN_FIRST_MOUNT SAME_DIRECTORY_IN_SECOND_MOUNT SECOND_MOUNT_PID
"""

import errno
import fcntl
import itertools
import mmap
import os
import signal
import sqlite3
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path

ROUNDS = 15
LENDING_PAUSE_SECONDS = 5
FLOCK = "hhqqi4x"


def range_lock(file, command, kind, start, length):
    """Uses locks of the open file, so that one process can play several owners."""
    answer = fcntl.fcntl(file, command, struct.pack(FLOCK, kind, os.SEEK_SET, start, length, 0))
    kind, _, start, length, _ = struct.unpack(FLOCK, answer)
    return kind, start, length


def use_often(path):
    """Lets the kernel cache the path's names, or their absence."""
    for _ in range(40):
        os.path.exists(path)


def insert_rows(path, writer, count):
    database = sqlite3.connect(path, timeout=120, isolation_level=None)
    for number in range(count):
        database.execute("BEGIN IMMEDIATE")
        database.execute("INSERT INTO rows VALUES (?, ?, randomblob(3000))", (writer, number))
        database.execute("COMMIT")
        time.sleep(0.05)  # Lets the other writer, which polls, take its turn.
    database.close()


class TwoMounts(unittest.TestCase):
    def setUp(self):
        self.a = Path(tempfile.mkdtemp(dir=FIRST))
        self.b = Path(SECOND, self.a.name)

    def assert_errno(self, expected, function, *arguments):
        with self.assertRaises(OSError) as caught:
            function(*arguments)
        self.assertEqual(errno.errorcode[caught.exception.errno], errno.errorcode[expected])

    def test_attributes_are_never_stale(self):
        (self.a / "f").write_bytes(b"")
        with open(self.b / "f", "rb") as held:
            for n in range(1, ROUNDS):
                for change, field, expected in (
                    (lambda: os.chmod(self.a / "f", 0o600 + n), "st_mode", 0o100600 + n),
                    (lambda: os.utime(self.a / "f", (n, n)), "st_mtime", n),
                    (lambda: os.truncate(self.a / "f", n), "st_size", n),
                ):
                    os.stat(self.b / "f")
                    os.fstat(held.fileno())  # The kernel now answers from its cache.
                    change()
                    self.assertEqual(getattr(os.fstat(held.fileno()), field), expected)
                    self.assertEqual(getattr(os.stat(self.b / "f"), field), expected)

    def test_names_are_never_stale(self):
        for n in range(ROUNDS):
            self.assertFalse((self.b / "d/f").exists())
            (self.a / "new").mkdir()
            (self.a / "new/f").symlink_to(f"/{n}")
            self.assertEqual(os.listdir(self.b), ["new"])
            (self.a / "new").rename(self.a / "d")
            self.assertEqual(os.readlink(self.b / "d/f"), f"/{n}")
            self.assertFalse((self.b / "new").exists())
            (self.a / "d/f").unlink()
            (self.a / "d").rmdir()

    def test_names_in_frequent_use_are_never_stale(self):
        (self.a / "d").mkdir()
        (self.a / "link").symlink_to("d")
        for change, exists in (
            (lambda: (self.a / "d/e").mkdir(), True),
            (lambda: (self.a / "d").rename(self.a / "moved"), False),
            (lambda: ((self.a / "link").unlink(), (self.a / "link").symlink_to("moved")), True),
        ):
            use_often(self.b / "link/e")  # Ends the other mount's delegation.
            time.sleep(LENDING_PAUSE_SECONDS)
            use_often(self.b / "link/e")
            change()
            self.assertEqual((self.b / "link/e").exists(), exists)

    def test_missing_and_listed_names_of_a_delegation_are_never_stale(self):
        for name in "fgh":
            (self.b / name).write_bytes(b"")
        time.sleep(0.3)  # A new delegation lends no names.
        os.listdir(self.b)
        self.assertFalse((self.b / "new").exists())
        (self.a / "f").rename(self.a / "new")
        os.truncate(self.a / "g", 7)
        self.assertEqual([(self.b / name).exists() for name in ("f", "new")], [False, True])
        self.assertEqual(os.stat(self.b / "g").st_size, 7)

    def test_frozen_mount_keeps_no_names(self):
        (self.a / "d").mkdir()
        use_often(self.b / "d/missing")
        os.kill(SECOND_PID, signal.SIGSTOP)
        with ThreadPoolExecutor() as pool:
            try:
                (self.a / "d/missing").mkdir()
                exists = pool.submit((self.b / "d/missing").exists)
                time.sleep(0.1)  # The kernel could answer from its cache meanwhile.
            finally:
                os.kill(SECOND_PID, signal.SIGCONT)
            self.assertTrue(exists.result())

    def test_unchanged_files_stay_cached_beside_a_writer(self):
        names = [f"data/{n}" for n in range(20)]
        (self.a / "data").mkdir()
        for name in names:
            (self.a / name).write_bytes(b"sample")

        def lookups_of_a_pass(number):
            before = int(os.getxattr(self.b, "user.leasefs.lookups"))
            for index, name in enumerate(names):
                if index % 10 == 0:
                    (self.a / f"progress-{number}-{index}").write_bytes(b"x")
                self.assertEqual((self.b / name).read_bytes(), b"sample")
            return int(os.getxattr(self.b, "user.leasefs.lookups")) - before

        # Without a cache, each file costs more than ten lookups in every pass.
        self.assertLess(min(lookups_of_a_pass(number) for number in range(4)), 2 * len(names))

    def test_open_directory_follows_a_rename(self):
        (self.a / "old").mkdir()
        directory = os.open(self.b / "old", os.O_RDONLY)
        self.addCleanup(os.close, directory)
        (self.a / "old").rename(self.a / "new")
        (self.a / "old").mkdir()
        os.mkdir("child", dir_fd=directory)
        self.assertEqual((os.listdir(self.a / "old"), os.listdir(self.a / "new")), ([], ["child"]))

    def test_open_sees_an_overwrite_with_the_same_length_and_time(self):
        (self.a / "f").write_bytes(b"..")
        for n in range(ROUNDS):
            with open(self.a / "f", "r+b") as file:
                file.write(b"%2d" % n)
            os.utime(self.a / "f", (1, 1))
            self.assertEqual((self.b / "f").read_bytes(), b"%2d" % n)

    def test_reader_finishes_a_replaced_file(self):
        (self.a / "f").write_bytes(b"old")
        with open(self.b / "f", "rb") as reader:
            (self.a / "new").write_bytes(b"newer")
            (self.a / "new").rename(self.a / "f")
            self.assertEqual((self.b / "f").read_bytes(), b"newer")
            self.assertEqual(reader.read(), b"old")

    def test_reader_finishes_a_removed_file(self):
        (self.a / "f").write_bytes(b"old")
        with open(self.b / "f", "rb") as reader:
            (self.a / "f").unlink()
            time.sleep(5)  # Without a hold, the master would have purged it by now.
            self.assertEqual((reader.read(), os.fstat(reader.fileno()).st_nlink), (b"old", 0))

    def test_hard_links_are_never_stale(self):
        (self.a / "f").write_bytes(b"")
        inode = os.stat(self.b / "f").st_ino
        for n in range(1, 4):
            os.link(self.a / "f", self.a / "g")
            self.assertEqual(os.stat(self.b / "f").st_nlink, 2)
            (self.a / "g").write_bytes(b"x" * n)
            self.assertEqual((self.b / "f").read_bytes(), b"x" * n)
            self.assertEqual(os.stat(self.b / "g").st_ino, inode)
            (self.a / "g").unlink()
            self.assertEqual(os.stat(self.b / "f").st_nlink, 1)

    def test_times_set_before_the_first_close_are_exact(self):
        for name in "fgh":
            with open(self.a / name, "wb", buffering=0) as file:
                file.write(b"x")
                os.utime(file.fileno(), ns=(1_000_000_001, 2_000_000_002))
        status = os.stat(self.b / "h")
        self.assertEqual((status.st_atime_ns, status.st_mtime_ns), (1_000_000_001, 2_000_000_002))

    def test_temporary_file_gets_a_name(self):
        directory = os.open(self.a, os.O_RDONLY)
        self.addCleanup(os.close, directory)
        with open(os.open(self.a, os.O_TMPFILE | os.O_RDWR), "wb", buffering=0) as file:
            file.write(b"one")
            self.assertEqual((os.fstat(file.fileno()).st_nlink, os.listdir(self.b)), (0, []))
            os.link(f"/proc/self/fd/{file.fileno()}", "f", dst_dir_fd=directory)
            file.write(b"two")
        self.assertEqual((self.b / "f").read_bytes(), b"onetwo")

    def test_chown_of_a_temporary_file_removes_the_setuid_bit(self):
        with tempfile.TemporaryFile(dir=self.a) as file:
            os.fchmod(file.fileno(), 0o4755)
            os.fchown(file.fileno(), 1234, 5678)
            self.assertEqual(os.fstat(file.fileno()).st_mode & 0o7777, 0o755)

    def test_stranger_cannot_remove_a_setgid_bit(self):
        (self.a / "f").write_bytes(b"")
        (self.a / "f").chmod(0o2700)
        with (self.a / "f").open("rb") as file:
            command = ["/usr/bin/python3", "-c", "import os; os.fchown(0, -1, -1)"]
            result = subprocess.run(
                command, stdin=file, stderr=subprocess.PIPE, text=True, cwd="/", user=1234, group=1234, extra_groups=[]
            )
        self.assertIn("PermissionError", result.stderr)
        self.assertEqual((self.b / "f").stat().st_mode & 0o7777, 0o2700)

    def test_lock_of_an_open_file_ends_at_its_last_close(self):
        with open(self.a / "f", "w") as other:
            for _ in range(3):
                with open(self.a / "f", "w") as holder:
                    range_lock(holder, fcntl.F_OFD_SETLK, fcntl.F_WRLCK, 0, 0)
                    duplicate = os.dup(holder.fileno())
                os.stat(self.b / "f")  # Moves the lock to the master, where a release takes longer.
                held = range_lock(other, fcntl.F_OFD_GETLK, fcntl.F_WRLCK, 0, 0)
                os.close(duplicate)
                free = range_lock(other, fcntl.F_OFD_GETLK, fcntl.F_WRLCK, 0, 0)
                self.assertEqual((held[0], free[0]), (fcntl.F_WRLCK, fcntl.F_UNLCK))

    def test_copy_in_pieces_is_independent_of_its_source(self):
        piece = 17 << 20  # More than four chunks, so each piece is a clone.
        content = os.urandom(piece + 5000)
        (self.a / "source").write_bytes(content)
        with open(self.a / "source", "r+b") as source, open(self.a / "copy", "wb") as copy:
            counts = [os.copy_file_range(source.fileno(), copy.fileno(), piece) for _ in range(3)]
            self.assertEqual(counts, [piece, 5000, 0])
            os.pwrite(source.fileno(), b"changed", 0)
        self.assertTrue((self.b / "copy").read_bytes() == content)

    def test_lock_and_reopening_show_the_length_to_calls_that_do_not_ask_for_it(self):
        def reopen(held, _):
            os.close(os.open(f"/proc/self/fd/{held}", os.O_RDONLY))

        def copy(held, target):
            os.copy_file_range(held, target, 1 << 20, 0)

        def send(held, target):
            os.sendfile(target, held, 0, 1 << 20)

        modes = os.O_RDONLY, os.O_RDWR, os.O_RDWR | os.O_APPEND
        ways = (fcntl.flock, copy), (fcntl.lockf, send), (reopen, copy)
        for flags, (refresh, call) in itertools.product(modes, ways):
            name = f"{refresh.__name__}-{flags}"
            (self.a / name).write_bytes(b"old")
            held = os.open(self.b / name, flags)
            self.addCleanup(os.close, held)
            for length in 9000, 100:
                with self.subTest(name, length=length), open(self.b / f"{name}-{length}", "w+b") as target:
                    content = os.urandom(length)
                    (self.a / name).write_bytes(content)
                    refresh(held, fcntl.LOCK_SH)
                    call(held, target.fileno())
                    copied = os.pread(target.fileno(), 1 << 20, 0)
                    self.assertEqual(len(copied), length)
                    self.assertEqual(copied, content)

    def test_lock_shows_the_length_to_a_mapping(self):
        (self.a / "f").write_bytes(b"......")
        with open(self.b / "f", "r+b") as held, mmap.mmap(held.fileno(), 6) as view:
            held.truncate(3)
            (self.a / "f").write_bytes(b"longer")
            fcntl.flock(held, fcntl.LOCK_EX)
            view[4:5] = b"E"
            view.flush()
        self.assertEqual((self.a / "f").read_bytes(), b"longEr")

    def test_appends_are_atomic(self):
        def append(directory, letter):
            with open(directory / "log", "ab", buffering=0) as log:
                for n in range(50):
                    log.write(b"%02d" % n + letter * 5000 + b"\n")

        with ThreadPoolExecutor() as pool:
            list(pool.map(append, (self.a, self.b), (b"a", b"b")))
        lines = (self.a / "log").read_bytes().splitlines()
        self.assertEqual(len(lines), 100)
        for letter in b"a", b"b":
            expected = [b"%02d" % n + letter * 5000 for n in range(50)]
            self.assertTrue([line for line in lines if line.endswith(letter)] == expected)

    def test_both_mounts_write_a_new_file(self):
        with open(self.a / "f", "wb", buffering=0) as first:
            first.write(b"1111")
            with open(self.b / "f", "r+b") as second:
                os.pwrite(second.fileno(), b"3333", 8)
            first.write(b"2222")
        self.assertEqual((self.b / "f").read_bytes(), b"111122223333")

    def test_flock(self):
        with open(self.a / "f", "w") as first, open(self.b / "f") as second:
            fcntl.flock(first, fcntl.LOCK_SH)
            self.assert_errno(errno.EAGAIN, fcntl.flock, second, fcntl.LOCK_EX | fcntl.LOCK_NB)
            fcntl.flock(second, fcntl.LOCK_SH | fcntl.LOCK_NB)
            with ThreadPoolExecutor() as pool:
                waiter = pool.submit(fcntl.flock, second, fcntl.LOCK_EX)
                first.close()
                waiter.result()

    def test_range_locks(self):
        with open(self.a / "f", "w+") as first, open(self.b / "f", "r+") as second:
            range_lock(first, fcntl.F_OFD_SETLK, fcntl.F_WRLCK, 0, 0)
            range_lock(first, fcntl.F_OFD_SETLK, fcntl.F_UNLCK, 10, 10)
            range_lock(second, fcntl.F_OFD_SETLK, fcntl.F_WRLCK, 10, 10)
            self.assert_errno(
                errno.EAGAIN, range_lock, second, fcntl.F_OFD_SETLK, fcntl.F_RDLCK, 9, 2
            )
            conflict = range_lock(second, fcntl.F_OFD_GETLK, fcntl.F_RDLCK, 15, 10)
            self.assertEqual(conflict, (fcntl.F_WRLCK, 20, 0))

    def test_signal_ends_a_wait_for_a_lock(self):
        signal.signal(signal.SIGALRM, signal.default_int_handler)
        with open(self.a / "f", "w") as first, open(self.b / "f", "w") as second:
            fcntl.lockf(first, fcntl.LOCK_EX)
            with self.assertRaises(KeyboardInterrupt):
                signal.setitimer(signal.ITIMER_REAL, 0.3)
                fcntl.lockf(second, fcntl.LOCK_EX)

    def test_sqlite(self):
        database = sqlite3.connect(self.a / "db")
        database.execute("CREATE TABLE rows (writer, number, filler, UNIQUE (writer, number))")
        with ProcessPoolExecutor(2) as pool:
            list(pool.map(insert_rows, (self.a / "db", self.b / "db"), "ab", (ROUNDS, ROUNDS)))
        self.assertEqual(database.execute("PRAGMA integrity_check").fetchall(), [("ok",)])
        self.assertEqual(
            database.execute("SELECT writer, number FROM rows ORDER BY 1, 2").fetchall(),
            [(writer, number) for writer in "ab" for number in range(ROUNDS)],
        )
        database.close()

    def test_frozen_mount_loses_its_leases_and_locks(self):
        (self.a / "f").write_bytes(b"kept")
        with open(self.a / "f", "rb") as first, open(self.b / "f", "r+b", buffering=0) as second:
            fcntl.flock(second, fcntl.LOCK_EX)
            os.fstat(second.fileno())
            os.kill(SECOND_PID, signal.SIGSTOP)
            try:
                os.chmod(self.a / "f", 0o600)
                fcntl.flock(first, fcntl.LOCK_EX)
            finally:
                os.kill(SECOND_PID, signal.SIGCONT)
            self.assertEqual(os.fstat(second.fileno()).st_mode, 0o100600)
            self.assert_errno(errno.EIO, second.write, b"late")
            fcntl.flock(second, fcntl.LOCK_UN)
            self.assertEqual(first.read(), b"kept")


if __name__ == "__main__":
    FIRST, SECOND, SECOND_PID = sys.argv[1], sys.argv[2], int(sys.argv[3])
    unittest.main(argv=sys.argv[:1] + sys.argv[4:])
