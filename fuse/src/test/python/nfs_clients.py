"""Two NFS 4.0 clients of the server on 127.0.0.1: libnfs, and single requests for what libnfs does not expose."""
import ctypes
import os
import socket
import struct
import uuid

ALICE = 2001
TRY_LOCK, UNLOCK = 1, 2
GETATTR, GETFH, LOOKUP, LOOKUPP, PUTFH, PUTROOTFH, READDIR = 9, 10, 15, 16, 22, 24, 26

library = ctypes.CDLL("libnfs.so.13")
library.nfs_init_context.restype = ctypes.c_void_p
library.nfs_get_error.restype = ctypes.c_char_p


class Libnfs:
    def __init__(self, directory, user=ALICE):
        self.context = ctypes.c_void_p(library.nfs_init_context())
        library.nfs_set_version(self.context, 4)
        library.nfs4_set_client_name(self.context, uuid.uuid4().hex.encode())
        library.nfs_set_uid(self.context, user)
        library.nfs_set_gid(self.context, user)
        self.call("mount", "127.0.0.1", directory)

    def call(self, function, *arguments):
        converters = {str: str.encode, int: ctypes.c_int64}
        converted = [converters[type(value)](value) if type(value) in converters else value for value in arguments]
        result = getattr(library, "nfs_" + function)(self.context, *converted)
        if result < 0:
            raise OSError(-result, library.nfs_get_error(self.context).decode())
        return result

    def open(self, path, flags):
        file = ctypes.c_void_p()
        self.call("open2", path, flags, 0o644, ctypes.byref(file))
        return file

    def create(self, path, content):
        file = self.open(path, os.O_WRONLY | os.O_CREAT)
        for offset in range(0, len(content), 2048):
            part = content[offset : offset + 2048]
            assert self.call("pwrite", file, offset, len(part), part) == len(part)
        self.call("close", file)

    def read(self, path):
        file = self.open(path, os.O_RDONLY)
        buffer = ctypes.create_string_buffer(1 << 19)
        content = b""
        while count := self.call("pread", file, len(content), len(buffer), buffer):
            content += buffer.raw[:count]
        self.call("close", file)
        return content

    def numbers(self, function, path):
        """Returns the fields of a structure that has only 64-bit numbers."""
        fields = (ctypes.c_uint64 * 32)()
        self.call(function, path, fields)
        return list(fields)


def words(*values):
    return struct.pack(f">{len(values)}I", *values)


def opaque(value):
    return words(len(value)) + value + bytes(-len(value) % 4)


class Reply:
    def __init__(self, content):
        self.rest = content

    def take(self, count):
        taken, self.rest = self.rest[:count], self.rest[count + -count % 4 :]
        return taken

    def word(self):
        return struct.unpack(">I", self.take(4))[0]

    def opaque(self):
        return self.take(self.word())


def compound(*operations):
    """Sends one request (RFC 7530). Only its last operation may have a result, which is returned."""
    credentials = words(1) + opaque(words(0, 0, ALICE, ALICE, 0)) + words(0, 0)
    header = os.urandom(4) + words(0, 2, 100003, 4, 1) + credentials
    request = header + words(0, 0, len(operations)) + b"".join(operations)
    with socket.create_connection(("127.0.0.1", 2049)) as connection, connection.makefile("rb") as stream:
        connection.sendall(words(1 << 31 | len(request)) + request)
        reply = Reply(stream.read(Reply(stream.read(4)).word() & ~(1 << 31)))
    reply.take(24)  # the RPC header
    if status := reply.word():
        raise OSError(f"NFS status {status}")
    reply.take(8 + 8 * len(operations))  # the tag, the count, and each operation's code and status
    return reply


def handle_of(path):
    lookups = [words(LOOKUP) + opaque(name.encode()) for name in path.split("/")[1:]]
    return compound(words(PUTROOTFH), *lookups, words(GETFH)).opaque()


def parent_of(handle):
    return compound(words(PUTFH) + opaque(handle), words(LOOKUPP), words(GETFH)).opaque()


def attribute(handle, number):
    """Returns a numeric attribute."""
    reply = compound(words(PUTFH) + opaque(handle), words(GETATTR, 1, 1 << number))
    reply.take(4 * reply.word())
    return int.from_bytes(reply.opaque(), "big")


def entries(handle, cookie=bytes(8)):
    """Yields each name with the cookie that continues after it. It asks for a few at a time, when they are needed."""
    while True:
        reply = compound(words(PUTFH) + opaque(handle), words(READDIR) + cookie + words(0, 0, 1024, 1024, 1, 2))
        reply.take(8)  # the verifier
        while reply.word():
            cookie, name = reply.take(8), reply.opaque().decode()
            reply.take(4 * reply.word())  # which attributes follow
            reply.opaque()
            yield name, cookie
        if reply.word():
            return
