"""Requests in forms that clients, proxies and scripts send, and in forms that nobody should send.

A request is an ordinary one with some variations. If etcdpp differs from etcd for a variation, that variation quotes the
words of docs/COMPATIBILITY.md that say so.
"""

import string
import struct
from collections.abc import Callable
from dataclasses import dataclass

from frames import PREFACE, frame, literal, message
from wire import (
    CONTINUATION,
    DATA,
    END_HEADERS,
    END_STREAM,
    HAS_PRIORITY,
    HEADERS,
    PADDED,
    PING,
    PRIORITY,
    SETTINGS,
    WINDOW_UPDATE,
)

KEY, VALUE, VALUE_IN_JSON = "k", "the-value", b"dGhlLXZhbHVl"
CALL, PAGE2, JSON2, PAGE1, JSON1 = KINDS = "gRPC", "HTTP/2 page", "HTTP/2 JSON", "HTTP/1 page", "HTTP/1 JSON"
HTTP1, HTTP2, WEB2 = (PAGE1, JSON1), (CALL, PAGE2, JSON2), (PAGE2, JSON2)
WEB = HTTP1 + WEB2
PAGES = {"/health": b'"health"', "/version": b"etcdserver", "/readyz": b"ok", "/livez": b"ok"}


class Request:
    """The parts of a request, which variations change. Its texts are Latin-1."""

    def __init__(self, kind, random):
        self.kind, self.random = kind, random
        self.method, self.fields, self.query = "POST", [], ""
        if kind == CALL:
            self.path, self.body, self.expected = "/etcdserverpb.KV/Range", message(b"\x0a\x01k"), VALUE.encode()
            self.fields = [("content-type", "application/grpc"), ("te", "trailers")]
        elif kind in (JSON1, JSON2):
            self.path, self.body, self.expected = "/v3/kv/range", b'{"key":"aw=="}', VALUE_IN_JSON
        else:
            self.method, self.body = "GET", b""
            self.path, self.expected = random.choice(list(PAGES.items()))
        self.host, self.origin, self.trailers = "localhost:2379", "", []
        # HTTP/1
        self.version, self.line_end, self.last_line, self.before = "HTTP/1.1", "\r\n", None, ""
        self.lengths, self.chunk_line, self.raw_lines = None, None, []
        # HTTP/2
        self.scheme, self.first_fields, self.settings, self.first_frames = "http", [], b"", b""
        self.block_start, self.padded, self.priority, self.piece, self.ends_apart = b"", False, False, 16000, False

    def text(self, letters, most=30):
        return "".join(self.random.choices(letters, k=self.random.randint(1, most)))

    def http1(self):
        lines = [f"{self.method} {self.origin}{self.path}{self.query} {self.version}"]
        lines += [f"Host: {self.host}"] if self.host is not None else []
        lines += [f"{name}: {value}" for name, value in self.fields] + self.raw_lines
        body, lengths = self.body, self.lengths
        if self.chunk_line is not None:
            lines.append("Transfer-Encoding: chunked")
            chunks = [self.chunk_line.format(len(piece)).encode() + piece for piece in pieces(body, self.piece)]
            trailers = [f"{name}: {value}".encode() for name, value in self.trailers]
            body = b"\r\n".join([*chunks, b"0", *trailers, b"", b""])
        elif body and lengths is None:
            lengths = ["{}"]
        lines += ["Content-Length: " + length.format(len(self.body)) for length in lengths or []]
        head = self.before + "".join(line + self.line_end for line in lines) + (self.last_line or self.line_end)
        return head.encode("latin-1") + body

    def http2(self):
        target = self.path and self.origin + self.path + self.query
        pseudo = {":method": self.method, ":scheme": self.scheme, ":path": target, ":authority": self.host}
        pseudo = [(name, value) for name, value in pseudo.items() if value is not None]
        self.random.shuffle(pseudo)
        lengths = [("content-length", length.format(len(self.body))) for length in self.lengths or []]
        block = self.block_start + encoded(self.first_fields + pseudo + self.fields + lengths)
        # nghttp2 takes a header in at most nine frames.
        first, *more = pieces(block, min(16000, max(self.piece, len(block) // 4)))
        if self.priority:
            first = struct.pack(">IB", 0, 200) + first
        parts = [[HEADERS, HAS_PRIORITY * self.priority, first]]
        parts += [[CONTINUATION, 0, piece] for piece in more]
        parts[-1][1] |= END_HEADERS
        parts += [[DATA, 0, piece] for piece in pieces(self.body, self.piece)]
        if self.trailers:
            parts.append([HEADERS, END_HEADERS, encoded(self.trailers)])
        elif self.ends_apart:
            parts.append([DATA, 0, b""])
        next(part for part in reversed(parts) if part[0] != CONTINUATION)[1] |= END_STREAM
        out = PREFACE + frame(SETTINGS, 0, 0, self.settings) + self.first_frames
        for kind, flags, payload in parts:
            padded = self.padded and kind != CONTINUATION
            out += frame(kind, flags | PADDED * padded, 1, b"\x07" + payload + bytes(7) if padded else payload)
        return out


def pieces(data, size):
    return [data[at : at + size] for at in range(0, len(data), size)]


def encoded(fields):
    return b"".join(literal(name, value.encode("latin-1")) for name, value in fields)


@dataclass
class Variation:
    """A request gets at most one variation of each `subject`. `laxer` quotes the manual if etcdpp may accept what etcd
    refuses, and `stricter` if it may refuse what etcd accepts."""

    subject: str
    kinds: tuple
    apply: Callable
    laxer: str = ""
    stricter: str = ""


def sets(**values):
    """A value may be a function of the request."""

    def apply(request):
        for name, value in values.items():
            setattr(request, name, value(request) if callable(value) else value)

    return apply


def adds(*fields):
    return lambda r: r.fields.extend((name, value(r) if callable(value) else value) for name, value in fields)


def replaces(name, value):
    return sets(fields=lambda r: [f for f in r.fields if f[0] != name] + ([] if value is None else [(name, value)]))


def inserts_in_path(text):
    def apply(request):
        at = request.random.choice([at for at, c in enumerate(request.path) if c == "/"])
        request.path = request.path[:at] + text + request.path[at:]

    return apply


EITHER = "accepts on every port what either of them accepts"
SMUGGLING = "requests that two parsers may read differently"
LARGE = "the header of a request"
METHOD_PATH = "a query, a host or percent-encoding in the path of a gRPC call"
HARMLESS = "an unknown `Expect`, or empty lines before a request"
NOT_ASCII = "a host that is not ASCII"
UNREAD = "malformed chunks in a body that the answer does not need"
ABOVE_ROOT = "a path that leads above the root"
LENGTH = "a `content-length` over HTTP/2 that is malformed or too large"

VISIBLE = string.ascii_letters + string.digits + string.punctuation
NAME = string.ascii_lowercase + string.digits + "!#$%&'*+.^_`|~"
VALUE_LETTERS = VISIBLE + " \t" * 10 + "\x80\xc3\xff"
AUTHORITIES = [
    "#initially=[https://a:2379;b:2379]",
    "/run/etcd.sock",
    "outbound|2379||etcd",
    "http://a:2379",
    "a b",
    "",
]
AUTHORITIES += ["[fe80::1%eth0]:2379", "a:1,b:2", "%2Frun%2Fetcd.sock"]
HOSTS = ["", "[::1]:2379", "a_b.", "a:1,b:2", "a b", "/run/etcd.sock", "a@b", "a|b"]
OF_HTTP1 = [("keep-alive", "timeout=5"), ("proxy-connection", "keep-alive"), ("transfer-encoding", "chunked")]
OF_HTTP1 += [("upgrade", "h2c")]
CONTENT_TYPES = ["application/grpc+proto", "application/grpc;charset=utf-8", "application/grpc+", "application/grpc+x"]
CONTENT_TYPES += ["application/grpc-web", "Application/GRPC", "application/grpc ", None]
CHUNK_LINES = ["{:x}", "{:016X}", "{:x} ", "{:x};a", '{:x};a="b c";d']
MALFORMED_CHUNK_LINES = ["0x{:x}\r\n", " {:x}\r\n", "{:x} ;a\r\n", "{:017x}\r\n", "{:x}\n", "{:x};a\nb\r\n"]

V = Variation
VARIATIONS = [
    V("nothing", KINDS, sets()),
    # Fields
    V("random field", KINDS, lambda r: r.fields.append(("x" + r.text(NAME), r.text(VALUE_LETTERS)))),
    *(V("value", KINDS, adds(("x", value))) for value in ["", "a ", " a", "\ta\t", "a\0b", "a\rb", "a\x7f", "\x1b"]),
    V("value", HTTP2, adds(("x", "a\r\ny: b"))),
    *(V("name", KINDS, adds((name, "a"))) for name in ["X-Capital", "x_y", "x y", "x ", "x(", "\xe4", ""]),
    V("repeated", KINDS, adds(("cookie", "a=1"), ("cookie", "b=2"), ("accept", "*/*"), ("accept", "a/b"))),
    V("size", KINDS, adds(("x-large", "v" * 50_000))),
    V("size", KINDS, adds(*[("x-many", "v")] * 1000)),
    V("size", KINDS, adds(*[("x-large", "v" * 40_000)] * 2), stricter=LARGE),
    V("expect", KINDS, adds(("expect", "100-Continue"))),
    V("expect", KINDS, adds(("expect", "miracles")), laxer=HARMLESS),
    # The host
    *(V("host", HTTP2, sets(host=name)) for name in AUTHORITIES),
    V("host", HTTP2, sets(host=lambda r: r.text(VISIBLE.replace("@", "")))),
    V("host", HTTP2, sets(host="b\xc3\xbccher"), laxer=NOT_ASCII),
    V("host", HTTP2, sets(host="@abstract"), laxer=EITHER),
    V("host", WEB, sets(host=None)),
    V("host", (CALL,), sets(host=None), laxer=EITHER),
    V("host", HTTP2, sets(host=None, fields=lambda r: [*r.fields, ("host", "a|b")])),
    V("host", KINDS, adds(("host", "other"))),
    V("host", HTTP2, adds(("host", "a"), ("host", "b")), laxer=EITHER),
    *(V("host", HTTP1, sets(host=name)) for name in HOSTS),
    # The target and the method
    *(V("path", KINDS, inserts_in_path(text)) for text in ["/", "//", "/.", "/x/..", "/x"]),
    V("path", WEB, inserts_in_path("/.."), stricter=ABOVE_ROOT),
    *(V("path", KINDS, sets(path=lambda r, end=end: r.path + end)) for end in ["/", "/.", "#x", "%zz", " x", "\t"]),
    V("path", WEB, sets(path=lambda r: f"{r.path[:-1]}%{ord(r.path[-1]):x}")),
    V("path", (CALL,), sets(path="/etcdserverpb.KV/Rang%65"), stricter=METHOD_PATH),
    *(V("path", HTTP2, sets(path=path)) for path in [None, ""]),
    V("origin", KINDS, sets(path=lambda r: r.path and r.path[1:])),
    V("origin", WEB, sets(origin="http://localhost:2379")),
    V("origin", (CALL,), sets(origin="http://localhost:2379"), stricter=METHOD_PATH),
    *(V("query", WEB, sets(query=query)) for query in ["?", "?a=b&c", "?a=//b/../c"]),
    V("query", (CALL,), sets(query="?a"), stricter=METHOD_PATH),
    *(V("method", KINDS, sets(method=method)) for method in ["HEAD", "OPTIONS", "PUT", "post", ""]),
    V("method", HTTP2, sets(method=None)),
    # gRPC
    *(V("content type", (CALL,), replaces("content-type", value)) for value in CONTENT_TYPES),
    *(V("content type", WEB, adds(("content-type", value))) for value in ["text/plain", "application/json; a=b", ""]),
    *(V("timeout", (CALL,), adds(("grpc-timeout", value))) for value in ["99999999H", "00000100S", "100", "100S "]),
    V("timeout", (CALL,), adds(("grpc-timeout", "")), laxer=EITHER),
    *(V("binary", (CALL,), adds(("x-bin", value))) for value in ["", "AA", "AA==", "AAA", "AB", "A", "A-_A", "AA,AA"]),
    *(V("encoding", (CALL,), adds(("grpc-encoding", value))) for value in ["identity", "", "rot13"]),
    # What belongs to HTTP/1.1
    *(V("te", HTTP2, replaces("te", value)) for value in [None, "", "trailers"]),
    *(V("te", (CALL,), replaces("te", value), laxer=EITHER) for value in ["Trailers", "trailers, deflate"]),
    V("te", WEB, adds(("te", "trailers, deflate"))),
    *(V("hop", (CALL,), adds(field), laxer=EITHER) for field in OF_HTTP1),
    *(V("hop", WEB2, adds(field)) for field in OF_HTTP1),
    *(V("hop", KINDS, adds(("connection", value))) for value in ["close", "Keep-Alive", "TE, close"]),
    V(
        "hop",
        HTTP1,
        adds(("connection", "Upgrade, HTTP2-Settings"), ("upgrade", "h2c"), ("http2-settings", "AAMAAABk")),
    ),
    # Pseudo-headers and frames of HTTP/2
    V("scheme", HTTP2, sets(scheme="https")),
    *(V("scheme", (CALL,), sets(scheme=scheme), laxer=EITHER) for scheme in [None, "unix", "HTTP"]),
    *(V("scheme", WEB2, sets(scheme=scheme)) for scheme in [None, "unix"]),
    *(V("pseudo", HTTP2, sets(first_fields=[field])) for field in [(":other", "a"), (":status", "200"), ("x", "a")]),
    V("host", HTTP2, sets(first_fields=lambda r: [*r.first_fields, (":authority", "second")])),
    V("padding", HTTP2, sets(padded=True)),
    V("priority", HTTP2, sets(priority=True)),
    V("pieces", KINDS, sets(piece=lambda r: r.random.randint(1, 9))),
    V("end", HTTP2, sets(ends_apart=True)),
    V("end", WEB2, sets(trailers=[("x-sum", "1 ")])),
    V("table", HTTP2, sets(block_start=b"\x20")),
    *(
        V("settings", HTTP2, sets(settings=struct.pack(">HI", *setting)))
        for setting in [(1, 65536), (2, 0), (3, 0), (4, 2**31 - 1), (5, 2**24 - 1), (6, 8192), (0xFE03, 1)]
    ),
    *(
        V("frames", HTTP2, sets(first_frames=first))
        for first in [
            frame(PING, 0, 0, bytes(8)),
            frame(PING, 1, 0, bytes(8)),
            frame(PRIORITY, 0, 3, bytes(5)),
            frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 2**30)),
            frame(SETTINGS, 0, 0),
            frame(0x2A, 0xFF, 0, b"unknown"),
        ]
    ),
    # The length of the body
    *(V("length", KINDS, sets(lengths=lengths)) for lengths in [["{}"], ["00{}"], ["{}", "{}"]]),
    *(V("length", (CALL,), sets(lengths=[length]), laxer=EITHER) for length in ["1", "99", "x"]),
    V("length", (JSON2,), sets(lengths=["1"])),
    *(V("length", WEB2, sets(lengths=[length]), stricter=LENGTH) for length in ["99", "x", "+{}"]),
    *(V("length", HTTP1, sets(lengths=lengths)) for lengths in [["{}", "99"], ["+{}"], ["{0}, {0}"], [""]]),
    *(V("length", (JSON1,), sets(chunk_line=line + "\r\n")) for line in CHUNK_LINES),
    *(V("length", (JSON1,), sets(chunk_line=line), stricter=UNREAD) for line in MALFORMED_CHUNK_LINES),
    V("length", (JSON1,), sets(chunk_line="{:x}\r\n", trailers=[("X-Sum", "1")])),
    V("length", (JSON1,), sets(chunk_line="{:x}\r\n", lengths=["3"]), stricter=SMUGGLING),
    V("length", HTTP1, sets(version="HTTP/1.1", raw_lines=lambda r: [*r.raw_lines, "Transfer-Encoding: identity"])),
    # The lines of HTTP/1
    *(V("version", HTTP1, sets(version=v)) for v in ["HTTP/1.2", "HTTP/2.0", "HTTP/0.9", "http/1.1", "HTTP/1.1 "]),
    V("length", HTTP1, sets(version="HTTP/1.0")),
    V("line ends", HTTP1, sets(line_end="\n")),
    V("line ends", HTTP1, sets(last_line="\n"), stricter=SMUGGLING),
    V("lines", HTTP1, sets(raw_lines=lambda r: [*r.raw_lines, "X: a", " folded"]), stricter=SMUGGLING),
    *(V("lines", HTTP1, sets(raw_lines=lambda r, line=line: [*r.raw_lines, line])) for line in ["X:a", "no colon"]),
    V("before", HTTP1, sets(before="\r\n"), laxer=HARMLESS),
]
