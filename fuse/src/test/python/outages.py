"""Checks that a mount keeps its delayed changes and its locks while servers stall.

usage: outages.py BIN_DIRECTORY CLUSTER_JSON WRITE_BACK_MOUNT OTHER_MOUNT WRITE_BACK_MOUNT_PID

Both mounts show the root of a cluster whose TTL is 3 s. The first is unmounted at the end.
"""

import contextlib
import json
import os
import signal
import sqlite3
import subprocess
import sys
import threading
import time
from pathlib import Path

FILES = 20
LONGER_THAN_DELEGATION = 5
LONGER_THAN_LOCK = 12
MORE_THAN_THREADS = 80


def send(kind, number):
    for server in json.loads(CLUSTER.read_text())[kind]:
        os.kill(server["pid"], number)


@contextlib.contextmanager
def stalled(kind, seconds):
    """The servers continue after this time, even if the body is waiting for them."""
    send(kind, signal.SIGSTOP)
    timer = threading.Timer(seconds, send, [kind, signal.SIGCONT])
    timer.start()
    try:
        yield
    finally:
        timer.join()
    subprocess.run([BIN / "leasefs", "wait", "--for", "healthy"], check=True)


@contextlib.contextmanager
def unsent_files(name):
    (OTHER / name).mkdir()
    for number in range(5):  # Obtains a delegation.
        (DELAYING / name / f"old{number}").write_bytes(b"old")
    subprocess.run(["sync", DELAYING], check=True)
    with stalled("chunkservers", LONGER_THAN_DELEGATION):
        for number in range(FILES):
            (DELAYING / name / f"new{number}").write_bytes(b"new")
        yield
    kept = [file.read_bytes() for file in (OTHER / name).glob("new*")]
    assert kept == [b"new"] * FILES, f"{name}: the {FILES} files contain {kept}"


def recall():
    with unsent_files("recalled"):
        assert f"new{FILES - 1}" in os.listdir(OTHER / "recalled")


def locks_in_doubt():
    (OTHER / "wal").mkdir()
    with contextlib.closing(sqlite3.connect(DELAYING / "wal/db", isolation_level=None)) as db:
        db.executescript("PRAGMA journal_mode=wal; CREATE TABLE t (x); INSERT INTO t VALUES (1)")
        with stalled("masters", LONGER_THAN_LOCK):
            time.sleep(LONGER_THAN_LOCK - 2)
            db.execute("INSERT INTO t VALUES (2)")
        assert db.execute("SELECT x FROM t").fetchall() == [(1,), (2,)]


def killed_waiters():
    """Each process needs an answer to its lookup, and then to the close of its file."""
    (OTHER / "waiters").mkdir()
    (OTHER / "waiters/open").touch()
    script = 'exec 3<"$0/open"; echo; read; test -e "$0/missing$$"'
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    waiters = [subprocess.Popen(["bash", "-c", script, DELAYING / "waiters"], **pipes) for _ in range(MORE_THAN_THREADS)]
    for waiter in waiters:
        waiter.stdout.readline()
    send("masters", signal.SIGSTOP)
    try:
        time.sleep(LONGER_THAN_DELEGATION)  # The mount's cache has expired too.
        for waiter in waiters:
            waiter.stdin.close()
        time.sleep(1)
        for waiter in waiters:
            waiter.kill()
        assert {waiter.wait(timeout=20) for waiter in waiters} == {-signal.SIGKILL}
    finally:
        send("masters", signal.SIGCONT)
    subprocess.run([BIN / "leasefs", "wait", "--for", "healthy"], check=True)


def shutdown():
    with unsent_files("shutdown"):
        subprocess.run(["fusermount3", "-u", DELAYING], check=True)
        time.sleep(0.5)  # The last flush has begun.
        with contextlib.suppress(ProcessLookupError):
            os.kill(PID, signal.SIGTERM)


def kill_after_umount_helper():
    command = [BIN / "leasefs", "mount", DELAYING, "--write-back", "--daemon", "--json"]
    pid = json.loads(subprocess.check_output(command))["pid"]
    with unsent_files("helper"):
        subprocess.run([BIN / "umount.fuse.leasefs", DELAYING, "-t", "fuse.leasefs"], check=True)
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


if __name__ == "__main__":
    BIN, CLUSTER, DELAYING, OTHER = map(Path, sys.argv[1:5])
    PID = int(sys.argv[5])
    recall()
    locks_in_doubt()
    killed_waiters()
    shutdown()
    kill_after_umount_helper()
