"""Compares an overlay whose upper layer is on a mount with one whose upper layer is on a local disk.

    overlay.py LOCAL A B [STEPS]

A and B are the same empty directory on two mounts. Both overlays get the same changes: a fixed list, and then STEPS
(40) random ones. Afterwards B's mount takes over the upper layer. Needs root.
"""

import contextlib
import errno
import os
import random
import shutil
import stat
import subprocess
import sys

OPTIONS = ["userxattr", "redirect_dir=on", "redirect_dir=on,index=on,metacopy=on"]
# These hold file handles, or the identity of a file system.
UNIQUE_XATTRS = (".origin", ".upper", ".uuid")
NAMES = ["a", "b", "c"]
CAP_NET_RAW = bytes.fromhex("0100000200200000000000000000000000000000")


def write(path, text, mode="w"):
    with open(path, mode) as file:
        file.write(text)


def make_lower(root):
    for directory in ["", "a", "a/a", "b", "gone", "gone/below", "moved", "opaque", "empty"]:
        os.mkdir(f"{root}/{directory}")
        if directory != "empty":
            write(f"{root}/{directory}/c", f"lower {directory}")
    for name in ["appended", "chmod", "deleted", "renamed", "replaced", "replacing", "linked", "truncated"]:
        write(f"{root}/{name}", name)
        os.setxattr(f"{root}/{name}", "user.name", name.encode())
        os.chown(f"{root}/{name}", 1234, 5678)
    for name, group, mode in ("setuid", 0, 0o4755), ("setgid", 5678, 0o2755), ("given away", 0, 0o6755):
        write(f"{root}/{name}", name)
        os.chown(f"{root}/{name}", 0, group)
        os.chmod(f"{root}/{name}", mode)
    write(f"{root}/capable", "capable")
    os.chmod(f"{root}/capable", 0o755)
    os.setxattr(f"{root}/capable", "security.capability", CAP_NET_RAW)
    write(f"{root}/large", "0123456789" * 50_000)
    os.symlink("appended", f"{root}/link")
    os.mkfifo(f"{root}/fifo", 0o640)
    os.chown(f"{root}/a", 1234, 5678)
    os.chmod(f"{root}/a", 0o2775)


FIXED = [
    (write, "appended", " more", "a"),
    (write, "large", "start", "r+"),
    (os.chmod, "chmod", 0o4750),
    (os.rename, "setuid", "setuid.real"),
    (os.link, "setgid", "setgid.backup"),
    (os.chown, "given away", 1, 2),
    (os.rename, "capable", "capable.real"),
    (os.truncate, "truncated", 3),
    (os.lchown, "link", 1, 2),
    (os.chown, "fifo", 3, 4),
    (write, "a/a/c", "copies its parents up"),
    (os.link, "linked", "b/linked"),
    (os.unlink, "deleted"),
    (os.rename, "renamed", "b/renamed"),
    (write, "replaced", "upper"),
    (os.rename, "replacing", "replaced"),
    (os.rename, "chmod", "deleted"),
    (shutil.rmtree, "gone"),
    (os.rmdir, "empty"),
    (shutil.rmtree, "opaque"),
    (os.mkdir, "opaque"),
    (write, "opaque/new", "new"),
    (os.rename, "moved", "b/moved"),
    (os.rename, "opaque", "gone"),
    (os.symlink, "large", "renamed"),
]


def random_change(rng):
    one, other = ("/".join(rng.choices(NAMES, k=rng.choice([1, 2, 2, 3]))) for _ in range(2))
    changes = [(write, one, other, "a"), (os.rename, one, other), (os.rename, one, other), (os.link, one, other)]
    changes += [(os.unlink, one), (os.mkdir, one), (os.mkdir, one), (shutil.rmtree, one), (os.chmod, one, 0o751)]
    return rng.choice(changes + [(os.setxattr, one, "user.tag", other.encode())])


def attempt(root, change):
    with contextlib.chdir(root):
        try:
            change[0](*change[1:])
            return "ok"
        except OSError as error:
            return errno.errorcode[error.errno]


def describe(path):
    status = os.lstat(path)
    names = [name for name in os.listxattr(path, follow_symlinks=False) if not name.endswith(UNIQUE_XATTRS)]
    facts = [stat.filemode(status.st_mode), status.st_uid, status.st_gid, status.st_rdev]
    facts.append({name: os.getxattr(path, name, follow_symlinks=False) for name in names})
    if stat.S_ISREG(status.st_mode):
        with open(path, "rb") as file:
            facts += [status.st_nlink, status.st_size, hash(file.read())]
    elif stat.S_ISLNK(status.st_mode):
        facts.append(os.readlink(path))
    return facts


def tree(root):
    paths = [os.path.join(parent, name) for parent, directories, files in os.walk(root) for name in directories + files]
    return {os.path.relpath(path, root): describe(path) for path in paths}


def compare(what, expected_root, actual_root):
    expected, actual = tree(expected_root), tree(actual_root)
    for path in sorted(expected.keys() | actual.keys()):
        assert expected.get(path) == actual.get(path), f"{what}: {path} is {actual.get(path)}, not {expected.get(path)}"


@contextlib.contextmanager
def overlay(lower, layers, merged, options):
    for directory in f"{layers}/upper", f"{layers}/work", merged:
        os.makedirs(directory, exist_ok=True)
    directories = f"lowerdir={lower},upperdir={layers}/upper,workdir={layers}/work"
    subprocess.run(["mount", "-t", "overlay", "-o", f"{options},{directories}", "overlay", merged], check=True)
    try:
        yield merged
    finally:
        subprocess.run(["umount", merged], check=True)


def run(local, uppers, options, steps):
    lower = f"{local}/lower"
    os.mkdir(local)
    make_lower(lower)
    rng = random.Random(options)
    for upper, fixed in zip(uppers, [FIXED, []]):
        with (
            overlay(lower, f"{local}/layers", f"{local}/expected", options) as expected,
            overlay(lower, upper, f"{local}/actual", options) as actual,
        ):
            compare(f"{options}, after mounting {upper}", expected, actual)
            for changes in fixed, [random_change(rng) for _ in range(steps // 2)]:
                for change in changes:
                    wanted, got = attempt(expected, change), attempt(actual, change)
                    assert wanted == got, f"{options}: {change[0].__name__}{change[1:]} gave {got}, not {wanted}"
                compare(options, expected, actual)
        for view in uppers:
            compare(f"{options}, the upper layer in {view}", f"{local}/layers/upper", f"{view}/upper")


def main():
    local, first, second = (os.path.abspath(path) for path in sys.argv[1:4])
    steps = int(sys.argv[4]) if len(sys.argv) > 4 else 40
    for number, options in enumerate(OPTIONS):
        run(f"{local}/{number}", [f"{first}/{number}", f"{second}/{number}"], options, steps)
        print(f"overlay: passed with {options}", flush=True)


if __name__ == "__main__":
    main()
