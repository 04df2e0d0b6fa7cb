"""The processes that make the system calls. Each makes a call first in the local directory and then on its mount."""

import errno
import os
import signal
import subprocess
import time
import traceback
from multiprocessing import Pipe
from multiprocessing.connection import Connection
from typing import Any, NamedTuple

from .calls import Calls
from .state import mount_of
from .steps import PROCESSES, REMOTE_USER, USER_GROUP, USER_ID, USER_SECOND_GROUP, Step

# How long a call is repeated if the manual lets its result lag.
LAG_SECONDS = 5


class Places(NamedTuple):
    """The local directory, and one directory of the cluster as each of the two mounts shows it."""

    local: str
    first: str
    second: str


class Failed(NamedTuple):
    """The result of a call that returned an error."""

    error: str

    def __repr__(self) -> str:
        return self.error


class Reply(NamedTuple):
    expected: Any
    actual: Any
    # The local descriptor that an open returned.
    descriptor: int | None


class WorkerLost(Exception):
    """A process hangs or has died, so that its crew cannot be used again."""


class Crew:
    """One process for each name in PROCESSES. They run one program after another."""

    def __init__(self, places: Places, hang_seconds: float) -> None:
        self.hang_seconds = hang_seconds
        options = subprocess.check_output(["findmnt", "-no", "OPTIONS", "-T", places.second], text=True)
        self.second_admits_users = "user_id=" not in options or "allow_other" in options
        self.pids: dict[str, int] = {}
        self.pipes: dict[str, Connection] = {}
        for process in PROCESSES:
            self.pipes[process], theirs = Pipe()
            pid = os.fork()
            if pid == 0:
                try:
                    _Worker(process, places, theirs).serve()
                except (EOFError, ConnectionError):
                    pass  # The test has ended.
                except Exception:
                    traceback.print_exc()
                finally:
                    os._exit(0)
            self.pids[process] = pid
            theirs.close()

    def send(self, process: str, directory: str, call: Step, may_lag: bool = False) -> None:
        self.pipes[process].send((directory, call, may_lag))

    def receive(self, process: str) -> Reply:
        if not self.pipes[process].poll(self.hang_seconds):
            raise WorkerLost(f"{process} hangs: no result after {self.hang_seconds:g} s")
        try:
            return self.pipes[process].recv()
        except EOFError:
            code = os.waitstatus_to_exitcode(os.waitpid(self.pids.pop(process), 0)[1])
            raise WorkerLost(f"{process} died" + (f" of {signal.Signals(-code).name}" if code < 0 else "")) from None

    def kill(self) -> None:
        """Does not wait, because a process on a hung mount may never end."""
        for pid in self.pids.values():
            os.kill(pid, signal.SIGKILL)
        for pipe in self.pipes.values():
            pipe.close()


class _Side:
    """The calls of a process on one file system, in the directory of the current program."""

    def __init__(self, root: str, is_reference: bool) -> None:
        self.root = os.open(root, os.O_PATH)
        self.calls = Calls(is_reference)
        self.directory: str | None = None
        self.directory_fd = os.dup(self.root)

    def run(self, directory: str, call: Step) -> Any:
        try:
            if "path" in call.arguments:
                self._enter(directory)
            return getattr(self.calls, call.name)(**call.arguments)
        except OSError as error:
            return Failed(errno.errorcode[error.errno])

    def _enter(self, directory: str) -> None:
        if directory != self.directory:
            opened = os.open(directory, os.O_PATH, dir_fd=self.root)
            os.close(self.directory_fd)
            self.directory, self.directory_fd = directory, opened
        os.fchdir(self.directory_fd)


class _Worker:
    def __init__(self, process: str, places: Places, pipe: Connection) -> None:
        self.pipe = pipe
        # Otherwise the pipes of the other workers would stay open when the test ends.
        os.closerange(3, pipe.fileno())
        os.closerange(pipe.fileno() + 1, 1024)
        self.local = _Side(places.local, is_reference=True)
        self.mount = _Side(getattr(places, mount_of(process)), is_reference=False)
        os.umask(0o022 if process == "root2" else 0)
        if process in ("user", REMOTE_USER):
            os.setgroups([USER_SECOND_GROUP])
            os.setgid(USER_GROUP)
            os.setuid(USER_ID)

    def serve(self) -> None:
        while True:
            directory, call, may_lag = self.pipe.recv()
            expected = self.local.run(directory, call)
            actual = self.mount.run(directory, call)
            deadline = time.monotonic() + LAG_SECONDS
            while may_lag and actual != expected and time.monotonic() < deadline:
                time.sleep(0.005)
                actual = self.mount.run(directory, call)
            self.pipe.send(Reply(expected, actual, self.local.calls.fds.get(call.arguments.get("fd"))))
