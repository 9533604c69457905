"""Sends the bytes of one request over HTTP/1.1 or HTTP/2, and says in a few words what became of it."""

import ctypes
import ctypes.util
import http.client
import socket
import struct

from certificates import client_context
from frames import frame

DATA, HEADERS, PRIORITY, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 0, 1, 2, 3, 4, 6, 7, 8, 9
END_STREAM, END_HEADERS, PADDED, HAS_PRIORITY = 1, 4, 8, 32
REFUSED = "refused"
REFUSALS = (400, 417, 431, 501, 505)  # clients make no difference between these, a reset and a closed connection


class Field(ctypes.Structure):
    _fields_ = [
        *((name, ctypes.c_void_p) for name in ("name", "value")),
        *((name, ctypes.c_size_t) for name in ("name_size", "value_size")),
        ("flags", ctypes.c_uint8),
    ]


NGHTTP2 = ctypes.CDLL(ctypes.util.find_library("nghttp2") or "libnghttp2.so.14")
NGHTTP2.nghttp2_hd_inflate_hd2.restype = ctypes.c_ssize_t


def decode(blocks):
    """The fields of all header blocks of a connection. Later ones win."""
    inflater, field, flags, fields = ctypes.c_void_p(), Field(), ctypes.c_int(), {}
    NGHTTP2.nghttp2_hd_inflate_new(ctypes.byref(inflater))
    for block in blocks:
        rest, final = block, False
        while not final:
            used = NGHTTP2.nghttp2_hd_inflate_hd2(
                inflater, ctypes.byref(field), ctypes.byref(flags), rest, ctypes.c_size_t(len(rest)), 1
            )
            assert used >= 0, block
            if flags.value & 2:
                name = ctypes.string_at(field.name, field.name_size).decode()
                fields[name] = ctypes.string_at(field.value, field.value_size).decode("latin-1")
            rest, final = rest[used:], flags.value & 1
        NGHTTP2.nghttp2_hd_inflate_end_headers(inflater)
    NGHTTP2.nghttp2_hd_inflate_del(inflater)
    return fields


CONTEXTS = {protocol: client_context(protocols=[protocol]) for protocol in ("h2", "http/1.1")}


def connect(port, tls=False, protocol="h2"):
    link = socket.create_connection(("127.0.0.1", port), timeout=60)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return CONTEXTS[protocol].wrap_socket(link) if tls else link


def send(link, data):
    try:
        link.sendall(data)
    except TimeoutError:
        raise
    except OSError:
        pass  # The server has refused it already, and may have said why.


def frames_of(link):
    """Yields kind, flags, stream and payload until the connection ends."""
    with link.makefile("rb") as reader:
        try:
            while len(head := reader.read(9)) == 9:
                yield *struct.unpack(">BBI", head[3:]), reader.read(int.from_bytes(head[:3], "big"))
        except TimeoutError:
            raise
        except OSError:
            return


def verdict_of(status, location, body, expected):
    if status in REFUSALS:
        return REFUSED
    return (
        f"{status}"
        + (f" to {location.removesuffix('?')}" if location else "")
        + (" with the answer" if expected in body else "")
    )


def ask_http1(link, data, method, expected):
    """`expected` is a part of the right answer."""
    send(link, data)
    with http.client.HTTPResponse(link, method=method) as response:
        try:
            response.begin()
            return verdict_of(response.status, response.getheader("location"), response.read(), expected)
        except TimeoutError:
            raise
        except OSError:
            return REFUSED


def ask_http2(link, data, is_call, expected):
    """The same for stream 1. A gRPC call is either answered or refused."""
    send(link, data)
    blocks, body = [], b""
    for kind, flags, _, payload in frames_of(link):
        if kind in (RST_STREAM, GOAWAY):
            break
        if kind == PING and not flags:
            send(link, frame(PING, 1, 0, payload))
        if kind == HEADERS:
            blocks.append(payload)
        if kind == DATA:
            body += payload
        if kind in (HEADERS, DATA) and flags & END_STREAM:
            fields = decode(blocks)
            if is_call:
                return "answered" if fields.get("grpc-status") == "0" and expected in body else REFUSED
            return verdict_of(int(fields[":status"]), fields.get("location"), body, expected)
    return REFUSED
