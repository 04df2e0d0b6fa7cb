"""Checks versioned and locked buckets on two mounts of the root: versions.py LEASEFS FIRST SECOND"""

import errno
import json
import os
import subprocess
import sys
import time

program, first, second = sys.argv[1:]


def expect(actual, expected):
    assert actual == expected, f"{actual!r:.200} instead of {expected!r:.200}"


def leasefs(*arguments):
    return subprocess.run([program, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def shell(script):
    subprocess.run(["bash", "-ec", script], check=True, cwd=first)


def read(name):
    with open(f"{second}/{name}") as file:
        return file.read()


def fails(number, call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        expect(errno.errorcode[error.errno], errno.errorcode[number])
    else:
        raise AssertionError(f"{call.__name__}{arguments} succeeded")


def await_lock(name):
    """The kernel reports the last close of a file only after that call has returned."""
    for _ in range(50):
        if json.loads(leasefs("stat", "--json", f"/{name}")).get("retentionMode"):
            return
    raise AssertionError(f"{name} is not locked")


def versioned_bucket():
    shell("mkdir versioned unversioned; echo before > versioned/old")
    leasefs("versioning", "enable", "--yes", "/versioned")
    shell("""cd versioned
        echo one > edited; sed -i s/one/two/ edited
        echo copied > ../unversioned/source; cp ../unversioned/source old
        mkdir -p tree/sub; echo leaf > tree/sub/leaf; mv tree renamed
        mkdir gone; echo removed > gone/file; rm -r gone""")
    fails(errno.EXDEV, os.rename, f"{first}/versioned/renamed", f"{first}/unversioned/renamed")
    shell("mv versioned/renamed unversioned/")
    expect(read("unversioned/renamed/sub/leaf"), "leaf\n")
    expect(sorted(os.listdir(f"{second}/versioned")), ["edited", "old"])
    expect((read("versioned/edited"), read("versioned/old")), ("two\n", "copied\n"))
    shell("rm versioned/*")
    fails(errno.ENOTEMPTY, os.rmdir, f"{first}/versioned")
    for name, content in {"gone/file": "removed\n", "renamed/sub/leaf": "leaf\n", "edited": "two\n"}.items():
        leasefs("restore", f"/versioned/{name}")
        expect(read(f"versioned/{name}"), content)


def legal_hold():
    shell("mkdir held; echo evidence > held/file")
    leasefs("versioning", "enable", "--yes", "--object-lock", "/held")
    expect(read("held/file"), "evidence\n")
    leasefs("retention", "hold", "/held/file")
    for mount in first, second:
        for flags in os.O_WRONLY, os.O_RDWR, os.O_WRONLY | os.O_APPEND, os.O_WRONLY | os.O_CREAT | os.O_TRUNC:
            fails(errno.EPERM, os.open, f"{mount}/held/file", flags)
        fails(errno.EPERM, os.truncate, f"{mount}/held/file", 1)
    leasefs("retention", "release", "/held/file")
    shell("echo more >> held/file")
    expect(read("held/file"), "evidence\nmore\n")


def default_retention():
    shell("mkdir vault")
    leasefs("versioning", "enable", "--yes", "--object-lock", "--retain", "1h", "/vault")
    # Each child closes its descriptor, and dd seeks back after a long run of writes.
    shell("""cd vault
        { /bin/echo a; /bin/echo b; } > parts
        { head -c 12M /dev/zero; printf x | dd conv=notrunc status=none of=/dev/stdout; } > long
        touch -d @1000000000 ../unversioned/source; chmod 444 ../unversioned/source
        cp -p ../unversioned/source kept""")
    with open(f"{first}/vault/slow", "w", buffering=1) as file:
        file.write("early\n")
        time.sleep(11)  # Elsewhere, a mount closes an idle writer after ten seconds.
        file.write("late\n")
    expect((read("vault/parts"), read("vault/slow")), ("a\nb\n", "early\nlate\n"))
    expect((read("vault/long")[:2], os.stat(f"{second}/vault/long").st_size), ("x\0", 12 << 20))
    expect((read("vault/kept"), os.stat(f"{second}/vault/kept").st_mtime), ("copied\n", 1_000_000_000))
    await_lock("vault/parts")
    fails(errno.EPERM, os.open, f"{first}/vault/parts", os.O_WRONLY)
    fails(errno.EXDEV, os.rename, f"{first}/vault/parts", f"{first}/vault/moved")
    shell("mv vault/parts vault/moved; rm vault/long")
    expect(read("vault/moved"), "a\nb\n")


for check in versioned_bucket, legal_hold, default_retention:
    check()
    print(f"versions: {check.__name__} passed")
