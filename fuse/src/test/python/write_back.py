"""Freezes and kills a mount that delays changes, and checks that the cluster has a prefix of them.

usage: write_back.py DIRECTORY_IN_WRITE_BACK_MOUNT SAME_DIRECTORY_IN_OTHER_MOUNT WRITE_BACK_MOUNT_PID
"""

import errno
import os
import signal
import sys
import time
from pathlib import Path

SYNCED = 50
FILES = 600
LONGER_THAN_LEASE = 6


def content(number):
    return f"file {number}\n".encode() * (1 + number % 7)


def save(directory, number):
    """Saves as an editor does, so that a name without its data would show."""
    (directory / "new").write_bytes(content(number))
    (directory / "new").rename(directory / str(number))


def save_while_frozen(directory, pid):
    """The temporary file reaches the cluster empty, and its content waits until the lease has ended."""
    for _ in range(10):  # Obtains a delegation.
        save(directory, 0)
    with open(directory / "new", "wb") as new:
        os.fsync(new.fileno())
        new.write(content(1))
    os.kill(pid, signal.SIGSTOP)
    time.sleep(LONGER_THAN_LEASE)
    os.kill(pid, signal.SIGCONT)
    expected = content(1)
    try:
        (directory / "new").rename(directory / "0")
    except OSError as failure:
        assert failure.errno == errno.EIO, failure
        print("the rename reported the lost content")
        expected = content(0)
    assert (directory / "0").read_bytes() == expected, "a rename published a file without its content"


def main(delaying, other, pid):
    for name in "frozen", "killed":
        (other / name).mkdir()
    save_while_frozen(delaying / "frozen", pid)
    save_until_killed(delaying / "killed", other / "killed", pid)


def save_until_killed(delaying, other, pid):
    for number in range(SYNCED):
        save(delaying, number)
    descriptor = os.open(delaying, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)
    for number in range(SYNCED, FILES):
        save(delaying, number)
    os.kill(pid, signal.SIGKILL)

    numbers = sorted(int(name) for name in os.listdir(other) if name != "new")
    assert numbers == list(range(len(numbers))), f"not a prefix: {numbers}"
    assert len(numbers) >= SYNCED, f"only {len(numbers)} of {SYNCED} synced files exist"
    for number in numbers:
        assert (other / str(number)).read_bytes() == content(number), f"{number} has other content"
    print(f"{len(numbers)} of {FILES} files were sent before the kill")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]))
