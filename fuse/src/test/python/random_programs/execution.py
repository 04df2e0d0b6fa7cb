"""Runs the steps of one program, and compares each result that is determined.

Any list of steps is a valid program, which makes shrinking simple. A step is skipped if its descriptor is not open, or
if it would leave the file's content open to chance. A read that may return old bytes is still made, because it fills
the caches, but its result is not compared.
"""

import os
from typing import Any

from . import differences
from .mismatch import Mismatch
from .state import File, Mapping, Opening, State, mount_of
from .steps import Step, step
from .workers import Crew, Failed, Reply

READS = {"read", "pread", "read_sparse"}
WRITES = {"write", "pwrite", "writev"}


def succeeded(result: Any) -> bool:
    return not isinstance(result, Failed)


class Execution:
    def __init__(self, crew: Crew, local_root: str, directory: str) -> None:
        self.crew = crew
        self.directory = directory
        self.state = State(os.path.join(local_root, directory))
        self.compared = 0

    def run(self, call: Step) -> None:
        """Raises Mismatch or WorkerLost if the step fails."""
        if call.name == "open":
            self._open(call)
        elif "fd" in call.arguments:
            opening = self.state.fds.get(call.arguments["fd"])
            if opening and not differences.may_be_estale(call, opening):
                self._on_descriptor(call, opening)
        elif "mapping" in call.arguments:
            mapping = self.state.mappings.get(call.arguments["mapping"])
            if mapping and not differences.may_be_estale(call, mapping.opening):
                self._on_mapping(call, mapping)
        else:
            self._on_path(call)

    def ask(self, process: str, call: Step, may_lag: bool = False) -> Reply:
        arguments = {key: value for key, value in call.arguments.items() if key != "process"}
        self.crew.send(process, self.directory, Step(call.name, arguments), may_lag)
        return self.crew.receive(process)

    def compare(self, call: Step, expected: Any, actual: Any) -> bool:
        """Returns whether the call succeeded."""
        self.compared += 1
        if expected != actual:
            raise Mismatch(call, expected, actual)
        return succeeded(expected)

    def check(self, process: str, call: Step, may_lag: bool = False) -> bool:
        reply = self.ask(process, call, may_lag)
        return self.compare(call, reply.expected, reply.actual)

    def rewind(self, fd: int) -> None:
        """Follows a call that may have left the two descriptors at different positions."""
        self.check(self.state.fds[fd].process, step("seek", fd=fd, offset=0, whence="SET"))

    def _open(self, call: Step) -> None:
        process, fd, path = (call.arguments[key] for key in ("process", "fd", "path"))
        flags = set(call.arguments["flags"].split("|"))
        truncated = self.state.file_at(path) if "TRUNC" in flags and "PATH" not in flags else None
        if truncated and not truncated.is_settled_for(process):
            return
        reply = self.ask(process, call)
        if not self.compare(call, reply.expected, reply.actual):
            return
        file = self.state.file_at(f"/proc/{self.crew.pids[process]}/fd/{reply.descriptor}")
        if not file:
            self.check(process, step("close", fd=fd))
            return
        if truncated:
            self.state.changed(process, file, buffered=False)
        self.state.opened(fd, process, file, flags)

    def _on_descriptor(self, call: Step, opening: Opening) -> None:
        if call.name in READS or call.name == "seek":
            self._read(call, opening)
        elif call.name in WRITES or call.name in ("ftruncate", "fallocate", "copy"):
            self._change(call, opening)
        elif call.name in ("lock", "test_lock"):
            self._lock(call, opening)
        elif call.name == "map":
            self._map(call, opening)
        elif call.name == "fstat":
            self._stat(call, opening.process, opening.file)
        elif differences.may_link_by_old_mode(call, opening):
            self.run(step("fstat", fd=call.arguments["fd"]))
            self.check(opening.process, call)
        elif self.check(opening.process, call):
            self._note_descriptor_change(call, opening)

    def _note_descriptor_change(self, call: Step, opening: Opening) -> None:
        if call.name in ("close", "fsync"):
            self.state.flushed(opening)
        if call.name == "close":
            self.state.closed(self.state.fds.pop(call.arguments["fd"]))
        elif call.name == "fchmod":
            self._show_mode(opening.process, opening.file)
        elif call.name == "dup":
            self.state.fds[call.arguments["new"]] = opening
        elif call.name == "set_flags":
            opening.flags = opening.flags - {"APPEND", "DIRECT"} | set(call.arguments["flags"].split("|"))

    def _read(self, call: Step, opening: Opening) -> None:
        determined = opening.file.is_settled_for(opening.process) if call.name == "seek" else opening.sees_all_writes()
        if determined or "PATH" in opening.flags:
            if self.check(opening.process, call) and call.arguments.get("whence") == "END":
                self.state.asked_for_length(opening.process, opening.file)
            return
        reply = self.ask(opening.process, call)
        if call.name in ("read", "pread") and not (succeeded(reply.expected) and succeeded(reply.actual)):
            self.compare(call, reply.expected, reply.actual)
        if call.name != "pread":
            self.rewind(call.arguments["fd"])

    def _change(self, call: Step, opening: Opening) -> None:
        if not opening.file.is_settled_for(opening.process):
            return
        if call.name == "copy":
            source = self.state.fds.get(call.arguments["source"])
            if not source or source.process != opening.process or source.stale or source.removed_by_other_mount:
                return
        opening.file.time_is_open |= differences.may_keep_time(call, opening)
        if not self.check(opening.process, call):
            return
        if call.name in WRITES:
            self.state.written(opening)
        else:
            self.state.changed(opening.process, opening.file, buffered=call.name != "ftruncate")
        if differences.may_miss_position(opening):
            self.rewind(call.arguments["fd"])

    def _lock(self, call: Step, opening: Opening) -> None:
        if self.check(opening.process, call, differences.may_see_closed_lock(opening)) and call.name == "lock":
            if call.arguments["mode"] == "unlock":
                self.state.flushed(opening)
            else:
                self.state.locked(opening, call.arguments["kind"])

    def _map(self, call: Step, opening: Opening) -> None:
        number, length, shared, writable = (call.arguments[key] for key in ("mapping", "length", "shared", "writable"))
        expected, actual, _ = self.ask(opening.process, call)
        if succeeded(expected) and actual == Failed("ENODEV") and shared and differences.refuses_shared_mapping(opening):
            self.check(opening.process, step("unmap", mapping=number))
        elif self.compare(call, expected, actual):
            self.state.mappings[number] = Mapping(opening, length, shared, writable)

    def _on_mapping(self, call: Step, mapping: Mapping) -> None:
        opening = mapping.opening
        if call.name == "unmap":
            self.state.released(self.state.mappings.pop(call.arguments["mapping"]).opening)
            self.check(opening.process, call)
        elif call.name == "msync":
            if self.check(opening.process, call) and mapping.shared and mapping.writable:
                self.state.flushed(opening)
        elif not opening.stale and not mapping.outdated and (mapping.writable or call.name == "load"):
            # Beyond the end of the file, an access would raise SIGBUS.
            room = min(mapping.length, opening.file.status().st_size) - call.arguments["offset"]
            if room <= 0:
                return
            self.check(opening.process, Step(call.name, call.arguments | {"length": min(room, call.arguments["length"])}))
            if call.name == "store" and mapping.shared:
                opening.file.time_is_open = True
                self.state.changed(opening.process, opening.file, buffered=True)

    def _on_path(self, call: Step) -> None:
        process = call.arguments["process"]
        removes = call.name == "unlink" or (call.name == "rename" and call.arguments["flag"] in ("", "WHITEOUT"))
        file = self.state.file_at(call.arguments["path"], follow=call.arguments.get("follow", not removes))
        if call.name == "stat":
            self._stat(call, process, file)
            return
        if differences.may_show_old_acl(call):
            self.run(step("stat", process=process, path=call.arguments["path"], follow=True))
        needs_all_writes = removes or call.name in ("truncate", "set_times", "read_file")
        if file and needs_all_writes and not file.is_settled_for(process):
            return
        if file and differences.may_take_chown_for_write(call, self.state.openings_of(file)):
            return
        if self.check(process, call) and file:
            if call.name == "truncate":
                self.state.changed(process, file, buffered=False)
            elif call.name == "set_times":
                file.unsent_time_in = None
            elif call.name in ("chmod", "set_acl"):
                self._show_mode(process, file)
            elif removes:
                self.state.unlinked(process, file)

    def _show_mode(self, process: str, file: File) -> None:
        if differences.must_see_mode_first(file):
            for fd, opening in self.state.fds.items():
                if opening.file is file and mount_of(opening.process) != mount_of(process):
                    self.run(step("fstat", fd=fd))

    def _stat(self, call: Step, process: str, file: File | None) -> None:
        expected, actual, _ = self.ask(process, call)
        if succeeded(expected) and succeeded(actual):
            if file:
                self.state.asked_for_length(process, file)
            for name in differences.unknown_attributes(process, file):
                expected[name] = actual[name] = "any"
        self.compare(call, expected, actual)
