"""Saves the handles of a file and its directory, or opens them as an NFS server would.

    file_handles.py save|check MOUNT FILE      The handles go to standard output, or come from standard input.
"""
import ctypes
import os
import sys

HANDLE_BYTES = 128
libc = ctypes.CDLL(None, use_errno=True)


def checked(result):
    if result < 0:
        sys.exit(os.strerror(ctypes.get_errno()))
    return result


action, mount, file = sys.argv[1:]
root = os.open(mount, os.O_RDONLY)
if action == "save":
    for path in file, os.path.dirname(file):
        handle = ctypes.create_string_buffer(HANDLE_BYTES.to_bytes(4, sys.byteorder), 8 + HANDLE_BYTES)
        checked(libc.name_to_handle_at(root, path.encode(), handle, ctypes.byref(ctypes.c_int()), 0))
        print(handle.raw.hex())
else:
    opened, directory = (checked(libc.open_by_handle_at(root, bytes.fromhex(line), os.O_RDONLY)) for line in sys.stdin)
    content = os.read(opened, 4096)
    assert os.listdir(directory) == [os.path.basename(file)]
    with open(os.path.join(mount, file), "rb") as by_name:
        assert content == by_name.read()
    assert os.readlink(f"/proc/self/fd/{directory}") == os.path.realpath(os.path.join(mount, os.path.dirname(file)))
