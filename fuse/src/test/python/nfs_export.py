"""Tests the export of docs/operating/exports.md beside a second mount. .ci/exports-check sets both up."""
import fcntl
import os
import pickle
import subprocess
import time
import unittest
from pathlib import Path

from nfs_clients import ALICE, TRY_LOCK, UNLOCK, Libnfs, attribute, entries, handle_of, parent_of

OTHER = Path("/mnt/other/alice")
SAVED = Path("handles")
CHANGE, SIZE = 3, 4
STALE = 70
NAMES = [f"file{number:03}" for number in range(100)]


def leasefs(*arguments):
    subprocess.run(["leasefs", *arguments], check=True, stdout=subprocess.DEVNULL)


def drop_inodes():
    """Makes the kernel drop the unused inodes of the exported mount."""
    subprocess.run(["mount", "-i", "-o", "remount", "leasefs", "/mnt/shared"], check=True)


class Export(unittest.TestCase):
    def setUp(self):
        self.other = OTHER / self.id()
        self.other.mkdir()
        os.chown(self.other, ALICE, ALICE)
        self.path = f"/shared/alice/{self.id()}"
        self.nfs = Libnfs(self.path)
        self.nfs.create("/file", b"first")
        self.file = self.other / "file"

    def test_content_arrives_unchanged(self):
        content = os.urandom(100_000)
        self.nfs.create("/large", content)
        self.assertTrue((self.other / "large").read_bytes() == content == self.nfs.read("/large"))
        self.nfs.call("truncate", "/large", 7)
        self.assertEqual((self.other / "large").read_bytes(), content[:7])

    def test_owners_and_modes_hold(self):
        self.nfs.call("chmod", "/file", 0o600)
        self.assertEqual((self.file.owner(), self.file.group(), self.file.stat().st_mode), ("alice", "alice", 0o100600))
        for user in 0, ALICE + 1:
            self.assertRaises(PermissionError, Libnfs(self.path, user).read, "/file")

    def test_an_acl_holds(self):
        os.chown(self.file, 0, ALICE)
        subprocess.run(["setfacl", "--set", f"u::rw,u:{ALICE + 1}:r,g::-,o::-", self.file], check=True)
        self.assertRaises(PermissionError, self.nfs.read, "/file")
        subprocess.run(["setfacl", "-m", "g::r", self.file], check=True)
        self.assertEqual(self.nfs.read("/file"), b"first")

    def test_renames_and_links(self):
        self.nfs.call("mkdir", "/directory")
        self.nfs.create("/directory/target", b"replaced")
        self.nfs.call("link", "/file", "/link")
        self.nfs.call("rename", "/file", "/directory/target")
        self.nfs.call("symlink", "directory/target", "/symlink")
        self.nfs.call("unlink", "/link")
        self.assertEqual((self.other / "symlink").read_bytes(), b"first")
        self.assertEqual(sorted(os.listdir(self.other)), ["directory", "symlink"])

    def test_changes_of_another_mount_are_seen_at_once(self):
        handle = handle_of(self.path + "/file")
        for content in b"other", b"again", b"a longer text":
            before = attribute(handle, CHANGE)
            with self.file.open("r+b") as file:
                file.write(content)
            self.assertGreater(attribute(handle, CHANGE), before)
            self.assertEqual(self.nfs.read("/file"), content)
        (self.other / "new").write_bytes(b"replaced")
        (self.other / "new").rename(self.file)
        self.assertEqual(self.nfs.read("/file"), b"replaced")
        before = attribute(handle_of(self.path), CHANGE)
        self.file.unlink()
        self.assertGreater(attribute(handle_of(self.path), CHANGE), before)
        self.assertRaises(FileNotFoundError, self.nfs.read, "/file")

    def test_an_open_file_survives_its_removal(self):
        file = self.nfs.open("/file", os.O_RDWR)
        self.nfs.call("unlink", "/file")
        self.assertEqual(self.nfs.call("pwrite", file, 0, 4, b"more"), 4)
        self.nfs.call("close", file)

    def test_handles_follow_a_rename_by_another_mount(self):
        (self.other / "a/inner").mkdir(parents=True)
        (self.other / "b").mkdir()
        directory, file = handle_of(self.path + "/a/inner"), handle_of(self.path + "/file")
        (self.other / "a/inner").rename(self.other / "b/inner")
        self.file.rename(self.other / "b/inner/file")
        self.assertEqual(attribute(file, SIZE), 5)
        drop_inodes()
        self.assertEqual(attribute(file, SIZE), 5)
        self.assertEqual([name for name, _ in entries(directory)], ["file"])
        self.assertEqual(handle_of(self.path + "/b/inner"), directory)

    def test_the_handle_of_a_removed_file_becomes_stale(self):
        handle = handle_of(self.path + "/file")
        self.file.unlink()
        with self.assertRaisesRegex(OSError, f"status {STALE}$"):
            for _ in range(4):
                time.sleep(15)  # The server closes the file once it has not been used for a while.
                attribute(handle, SIZE)

    def test_a_snapshot_is_readable(self):
        leasefs("snapshot", "create", self.path, "old")
        self.file.write_bytes(b"later")
        self.assertEqual(self.nfs.read("/.snapshot/old/file"), b"first")
        file = handle_of(self.path + "/.snapshot/old/file")
        drop_inodes()
        self.assertEqual(attribute(file, SIZE), 5)
        self.assertEqual([name for name, _ in entries(handle_of(self.path + "/.snapshot/old"))], ["file"])

    def test_a_full_quota_is_reported(self):
        leasefs("quota", "set", "--bytes", "1KiB", self.path)
        self.assertRaisesRegex(OSError, "DQUOT", self.nfs.create, "/large", bytes(4096))
        self.nfs = Libnfs(self.path)  # After a failed close, libnfs sends wrong sequence numbers.
        file = self.nfs.open("/late", os.O_WRONLY | os.O_CREAT)
        self.nfs.call("pwrite", file, 0, 2048, bytes(2048))
        time.sleep(4)  # The mount sends the write, and loses it, before the server opens the file to sync it.
        self.assertRaisesRegex(OSError, "DQUOT", self.nfs.call, "fsync", file)

    def test_removing_entries_during_a_listing_skips_none(self):
        for name in NAMES:
            (self.other / name).touch()
        for name, _ in entries(handle_of(self.path)):
            self.nfs.call("unlink", "/" + name)
        self.assertEqual(len(os.listdir(self.other)), 0)

    def test_locks_hold_against_another_mount(self):
        file = self.nfs.open("/file", os.O_RDWR)
        with self.file.open("r+b") as other:
            self.nfs.call("lockf", file, TRY_LOCK, 5)
            self.assertRaises(BlockingIOError, fcntl.lockf, other, fcntl.LOCK_EX | fcntl.LOCK_NB)
            self.nfs.call("lockf", file, UNLOCK, 5)
            fcntl.lockf(other, fcntl.LOCK_EX | fcntl.LOCK_NB)
            second = Libnfs(self.path)
            self.assertRaisesRegex(OSError, "DENIED", second.call, "lockf", second.open("/file", os.O_RDWR), TRY_LOCK, 5)

    def test_the_size_is_the_quota(self):
        _, block_bytes, blocks, free, *_ = self.nfs.numbers("statvfs64", "/file")
        self.assertEqual(block_bytes * blocks, 1 << 30)
        self.assertTrue(0 < free < blocks)


class BeforeRestart(unittest.TestCase):
    def test_a_listing_begins(self):
        (OTHER / "kept/inner").mkdir(parents=True)
        for name in NAMES[:10]:
            (OTHER / "kept/inner" / name).write_text(name)
        directory = handle_of("/shared/alice/kept/inner")
        cookies = dict(entries(directory))
        self.assertEqual(list(cookies), NAMES[:10])
        SAVED.write_bytes(pickle.dumps((directory, handle_of("/shared/alice/kept/inner/file009"), cookies[NAMES[4]])))


class AfterRestart(unittest.TestCase):
    def test_handles_and_cookies_stay_valid(self):
        directory, file, cookie = pickle.loads(SAVED.read_bytes())
        (OTHER / "kept/inner/file000").unlink()
        (OTHER / "kept/inner").rename(OTHER / "moved")
        self.assertEqual(attribute(file, SIZE), 7)
        self.assertEqual(parent_of(directory), handle_of("/shared/alice"))
        self.assertEqual([name for name, _ in entries(directory, cookie)], NAMES[5:10])


unittest.main()
