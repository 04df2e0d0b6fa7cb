"""Tests the share of docs/operating/exports.md beside a second mount. .ci/exports-check sets both up."""
import fcntl
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path


def acl_of(path):
    return subprocess.run(["getfacl", "-cnp", path], check=True, stdout=subprocess.PIPE, text=True).stdout.split()


class Share(unittest.TestCase):
    def setUp(self):
        self.other = Path("/mnt/other/alice", self.id())
        self.other.mkdir()
        shutil.chown(self.other, "alice", "alice")
        self.file = self.other / "file"
        self.put("file", b"first")

    def smb(self, commands):
        """Some commands of smbclient report a failure only in their output."""
        command = ["smbclient", "//127.0.0.1/shared", "-U", "alice", "-D", f"alice/{self.id()}", "-c", commands]
        result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if result.returncode or "NT_STATUS_" in result.stdout:
            raise OSError(result.stdout)
        return result.stdout

    def put(self, name, content):
        Path("upload").write_bytes(content)
        self.smb(f"put upload {name}")

    def get(self, name):
        self.smb(f"get {name} download")
        return Path("download").read_bytes()

    def test_content_arrives_unchanged(self):
        content = os.urandom(9_000_000)
        self.put("file", content)
        self.smb("scopy file copy")
        self.assertTrue(self.file.read_bytes() == content == self.get("copy"))

    def test_owners_and_modes_hold(self):
        self.assertEqual((self.file.owner(), self.file.group(), self.file.stat().st_mode), ("alice", "alice", 0o100644))
        os.chown(self.file, 0, 0)
        self.file.chmod(0o600)
        self.assertRaisesRegex(OSError, "ACCESS_DENIED", self.get, "file")

    def smbcacls(self, *options):
        command = ["smbcacls", "//127.0.0.1/shared", f"alice/{self.id()}/file", "-U", "alice", *options]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    def test_an_acl_of_another_mount_is_shown_and_holds(self):
        os.chown(self.file, 0, 0)
        self.file.chmod(0o600)
        subprocess.run(["setfacl", "-m", "u:alice:r", self.file], check=True)
        self.assertRegex(self.smbcacls(), r"ACL:.*\\alice:ALLOWED/0x0/R\n")
        self.assertEqual(self.get("file"), b"first")
        self.assertRaisesRegex(OSError, "ACCESS_DENIED", self.put, "file", b"second")
        subprocess.run(["setfacl", "-x", "u:alice", self.file], check=True)
        self.assertRaisesRegex(OSError, "ACCESS_DENIED", self.get, "file")

    def test_windows_permissions_become_an_acl(self):
        self.file.chmod(0o700)  # smbcacls also asks for the right to change the owner, which needs full control.
        self.smbcacls("--add", "ACL:S-1-22-1-1:ALLOWED/0x0/READ")  # The Unix user with the id 1
        self.assertIn("user:1:r-x", acl_of(self.file))

    def test_a_new_file_inherits_the_default_acl(self):
        subprocess.run(["setfacl", "-m", "u:1:rwx,d:u:1:rw,d:g::-,d:o::-", self.other], check=True)
        self.put("new", b"shared")
        self.assertLessEqual({"user:1:rw-", "mask::rw-", "other::---"}, set(acl_of(self.other / "new")))

    def test_renames_and_links(self):
        self.put("target", b"replaced")
        self.smb("mkdir a; rename FILE target -f; hardlink target a/Größe; rename a b; rename target Target")
        self.assertEqual(sorted(os.listdir(self.other)), ["Target", "b"])
        self.assertEqual((self.other / "b/Größe").read_bytes(), b"first")

    def test_attributes_and_times_are_stored(self):
        self.smb("setmode file +h; setea file colour blue; utimes file -1 -1 2020:06:15-12:00:00 -1")
        self.assertRegex(self.smb("ls file"), r"file +A?H +5 .* 2020")
        self.assertIn("user.DOSATTRIB", os.listxattr(self.file))
        self.assertEqual(os.getxattr(self.file, "user.colour"), b"blue")

    def test_changes_of_another_mount_are_seen_at_once(self):
        self.assertEqual(self.get("file"), b"first")
        self.file.write_bytes(b"other")
        self.assertEqual(self.get("file"), b"other")
        self.file.unlink()
        self.assertRaisesRegex(OSError, "NOT_FOUND", self.get, "file")

    def test_a_tree_is_removed(self):
        self.smb("mkdir tree")
        for number in range(100):
            (self.other / f"tree/{number:0200}").touch()
        self.smb("deltree tree")
        self.assertEqual(os.listdir(self.other), ["file"])

    def test_a_lock_of_another_mount_holds(self):
        with self.file.open("r+b") as other:
            fcntl.lockf(other, fcntl.LOCK_EX)
            self.assertRaisesRegex(OSError, "LOCK_CONFLICT", self.get, "file")
        self.assertEqual(self.get("file"), b"first")

    def test_a_full_quota_is_reported(self):
        command = ["leasefs", "quota", "set", "--bytes", "1KiB", f"/shared/alice/{self.id()}"]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        self.assertRaisesRegex(OSError, "DISK_FULL", self.put, "large", bytes(4096))

    def test_the_size_is_the_quota(self):
        blocks, block_bytes, free = map(int, re.search(r"(\d+) blocks of size (\d+)\. (\d+)", self.smb("ls")).groups())
        self.assertEqual(block_bytes * blocks, 1 << 30)
        self.assertTrue(0 < free < blocks)


unittest.main()
