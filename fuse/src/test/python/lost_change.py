"""A frozen write-back mount loses a change. The fsync of every directory above it must fail, once.

Arguments: the write-back mount, another mount, and the process id of the first.
"""
import errno
import os
import signal
import sys
import time

mount, other, pid = sys.argv[1], sys.argv[2], int(sys.argv[3])


def fsync_fails(path):
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
        return False
    except OSError as error:
        assert error.errno == errno.EIO, error
        return True
    finally:
        os.close(descriptor)


def lose_change(directory):
    """Returns False if the change reached the cluster before the mount was frozen."""
    os.makedirs(f"{other}/{directory}")
    for name in range(5):  # The mount obtains the delegation.
        os.mkdir(f"{mount}/{directory}/{name}")
        time.sleep(0.3)
    os.mkdir(f"{mount}/{directory}/late")
    os.kill(pid, signal.SIGSTOP)
    try:
        return "late" not in os.listdir(f"{other}/{directory}")
    finally:
        os.kill(pid, signal.SIGCONT)


os.makedirs(f"{other}/lost/unrelated")
assert any(lose_change(f"lost/{attempt}") for attempt in range(10)), "no change was delayed"
fsync_fails(f"{mount}/lost/unrelated")  # Waits until the mount has learned of the loss.
assert not fsync_fails(f"{mount}/lost/unrelated")
for above in (f"{mount}/lost", mount):
    assert fsync_fails(above), f"{above} does not report the loss"
    assert not fsync_fails(above), f"{above} reports the loss twice"
