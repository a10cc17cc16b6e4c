"""The client libraries, each behind a driver process, and a proxy that records what the server sends to a session.

A driver reads lines `KEY VERB SESSION ARGUMENT NUMBER` and executes them concurrently:

    connect  ADDRESS  TIMEOUT   opens the session
    get      PATH     0
    set      PATH     SIZE
    multi    PATH     SIZE      a set inside a multi
    auth     SECRET   0         adds a digest identity
    watch    PATH     0         reads a node and waits until its value changes; only libraries that restore their watches have it

Some drivers have further idioms for a multi, with the same arguments; refusals.py lists them.

A driver prints `KEY ok VALUE` or `KEY error CODE`. CODE is the number of the error if the library has a name for it, and `unknown`
if it has none.
"""

import contextlib
import itertools
import os
import socket
import struct
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import Future

from harness import eventually

TMP = os.environ["INTEROP_TMP"]
NAMES = ("java", "c", "kazoo", "gozk", "rust-zookeeper", "rust-zookeeper-client", "node-zookeeper", "node-zookeeper-client", "aiozk")
WRAPPERS = ("curator", "zkclient")  # of the Java client; only refusals.py uses them
TIMEOUT = 12  # of a session whose timeout matters, in seconds
PING, EVENT = -2, -1  # xids


def read_frame(stream):
    """Returns the next frame without its length, or None at the end of the stream."""
    head = stream.read(4)
    if len(head) < 4:
        return None
    size = int.from_bytes(head, "big")
    body = stream.read(size)
    return body if len(body) == size else None


def frame(body):
    return len(body).to_bytes(4, "big") + body


class Spy:
    """Forwards the connections of one session, and counts the replies that ZooKeeper would not send in this way."""

    _retired = []  # their ports stay open, so that their clients cannot reach another row's server there

    def __init__(self, port):
        self.sessions = []  # the id that each connection was granted; 0 if the session had expired
        self.requests = 0  # other than pings
        self.unrequested = 0  # replies
        self.early_pings = 0  # replies that have overtaken another one
        self._port = port
        self._lock = threading.Lock()
        self._gate = threading.Lock()  # new connections wait while it is held
        self._sockets = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def retire(self):
        """Forwards no further connection."""
        self._port = None
        self._retired.append(self)

    @contextlib.contextmanager
    def offline(self) -> Iterator[None]:
        """Closes the connections, and delays new ones until the block ends."""
        with self._gate:
            for connection in self._sockets:
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)
            yield

    def _accept(self):
        while port := self._port:
            client, _ = self._listener.accept()
            if self._port:
                threading.Thread(target=self._serve, args=(client, port), daemon=True).start()

    def _serve(self, client, port):
        with self._gate:
            server, pending = socket.create_connection(("127.0.0.1", port)), []
            self._sockets += [client, server]
        if client.recv(4, socket.MSG_PEEK | socket.MSG_WAITALL) == b"srvr":  # aiozk requests the version before each connection
            with client, server:
                server.sendall(client.recv(64))
                client.sendall(server.makefile("rb").read())
            return
        threading.Thread(target=self._forward, args=(server, client, self._reply, pending), daemon=True).start()
        self._forward(client, server, self._request, pending)

    def _forward(self, source, target, note, pending):
        try:
            for index, body in enumerate(iter(lambda stream=source.makefile("rb"): read_frame(stream), None)):
                with self._lock:
                    note(index, body, pending)
                target.sendall(frame(body))
        except OSError:
            pass
        try:
            target.shutdown(socket.SHUT_WR)
        except OSError:
            pass

    def _request(self, index, body, pending):
        if index > 0:
            pending.append(struct.unpack_from(">i", body)[0])
            self.requests += pending[-1] != PING

    def _reply(self, index, body, pending):
        xid = struct.unpack_from(">i", body)[0]
        if index == 0:
            self.sessions.append(struct.unpack_from(">q", body, 8)[0])
        elif xid in pending:
            self.early_pings += xid == PING and pending[0] != PING
            pending.remove(xid)
        elif xid != EVENT:
            self.unrequested += 1


class Library:
    """A driver process. A call returns a Future with the rest of the driver's line, or with "crash" if the process has exited."""

    def __init__(self, name, command):
        self.name = name
        self._keys, self._sessions, self._calls, self._lock = itertools.count(), itertools.count(), {}, threading.Lock()
        with open(os.path.join(TMP, name + ".log"), "w") as log:
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)
        threading.Thread(target=self._read, daemon=True).start()

    def call(self, verb, session, argument, number=0):
        result = Future()
        with self._lock:
            if self._calls is None:
                result.set_result("crash")
                return result
            key = str(next(self._keys))
            self._calls[key] = result
            try:
                self._process.stdin.write(("%s %s %d %s %d\n" % (key, verb, session, argument, number)).encode())
            except OSError:
                pass  # _read completes the call
        return result

    def connect(self, port, timeout):
        return Session(self, next(self._sessions), port, timeout)

    def _read(self):
        for line in self._process.stdout:
            key, _, result = line.decode().strip().partition(" ")
            if call := self._calls.pop(key, None):
                call.set_result(result)
        with self._lock:
            calls, self._calls = self._calls, None
        for call in calls.values():
            call.set_result("crash")


class Session:
    """A session of a library. Its nodes are below `root`."""

    def __init__(self, library, number, port, timeout):
        self.library, self.root, self.spy, self._number = library, "/test/" + library.name, Spy(port), number
        self._connect = library.call("connect", number, self.spy.address, timeout * 1000)
        if self._connect.result(60) == "ok":
            eventually(lambda: self.spy.sessions, "a session of " + library.name)

    def call(self, verb, node, number=0):
        """Returns the Future of a call. If the library has failed to connect, that error is the result of every call."""
        if self._connect.result() != "ok":
            return self._connect
        return self.library.call(verb, self._number, node if verb == "auth" else self.root + "/" + node, number)


def start():
    """Starts the drivers that the script `suite` has prepared. Returns them, and the reason for each library that is missing."""
    libraries, missing = [], {}
    for name in NAMES + WRAPPERS:
        base = os.path.join(TMP, "libraries", name)
        if os.path.exists(base + ".missing"):
            with open(base + ".missing") as reason:
                missing[name] = reason.read().strip()
        elif os.path.exists(base + ".command"):
            with open(base + ".command") as command:
                libraries.append(Library(name, command.read().splitlines()))
    return libraries, missing
