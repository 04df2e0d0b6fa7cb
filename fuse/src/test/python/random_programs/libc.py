"""System calls that Python lacks. Its own mmap duplicates the descriptor, and closing that would release locks."""

import ctypes
import os
from ctypes import c_char_p, c_int, c_long, c_size_t, c_void_p
from typing import Callable

AT_FDCWD = -100
AT_SYMLINK_FOLLOW = 0x400
MS_SYNC = 4
RENAME_FLAGS = {"": 0, "NOREPLACE": 1, "EXCHANGE": 2, "WHITEOUT": 4, "WHITEOUT|NOREPLACE": 5}
KEEP_SIZE = 1
FALLOCATE_MODES = {"extend": 0, "punch": 3, "zero": 16, "zero, keep size": 17}

_LIBC = ctypes.CDLL(None, use_errno=True)


def _function(name: str, result: type, *parameters: type) -> Callable[..., int]:
    function = getattr(_LIBC, name)
    function.restype, function.argtypes = result, parameters

    def checked(*arguments: object) -> int:
        value = function(*arguments)
        if value == -1:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        return value

    return checked


fallocate = _function("fallocate", c_int, c_int, c_int, c_long, c_long)
linkat = _function("linkat", c_int, c_int, c_char_p, c_int, c_char_p, c_int)
mmap = _function("mmap", c_long, c_void_p, c_size_t, c_int, c_int, c_int, c_long)
msync = _function("msync", c_int, c_void_p, c_size_t, c_int)
munmap = _function("munmap", c_int, c_void_p, c_size_t)
renameat2 = _function("renameat2", c_int, c_int, c_char_p, c_int, c_char_p, c_int)
