"""A standalone server for one row of the table, and the admission server that some rows need."""

import base64
import contextlib
import json
import os
import socket
import subprocess
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from kazoo.client import KazooClient
from kazoo.exceptions import NotReadOnlyCallError

from harness import Skip, eventually
from libraries import NAMES, TMP, WRAPPERS

BINARY = os.environ["INTEROP_BINARY"]
NODES = "abc"  # each library has these nodes, and the value of each is its name
DISK_MB = 32
SMALL_DISK = 'mount -t tmpfs -o size=%dm tmpfs "$0" && exec "$@"' % DISK_MB


class Server:
    """A Troupe process with the nodes of all libraries. `admin` is a Kazoo session for preparing a row."""

    def __init__(self, keys, small_disk):
        self.directory = tempfile.mkdtemp(prefix="server-", dir=TMP)
        self._data = os.path.join(self.directory, "data")
        os.mkdir(self._data)
        self._prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", SMALL_DISK, self._data] if small_disk else []
        self._keys = {"dataDir": self._data, "clientPortAddress": "127.0.0.1", "admin.enableServer": "false", **keys}

    def __enter__(self):
        if self._prefix and subprocess.run(self._prefix + ["true"], capture_output=True).returncode != 0:
            raise Skip("this user cannot mount a small file system in a private namespace")
        with contextlib.ExitStack() as stack:
            # Until the row ends, this socket keeps the kernel from giving the port to another one. It never listens.
            reserved = stack.enter_context(socket.socket())
            reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            reserved.bind(("127.0.0.1", 0))
            self.port = reserved.getsockname()[1]
            self._start(stack)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self._stack.close()

    def restart(self, keys: dict[str, str]) -> None:
        """Kills the process, and starts another one on the same data and port with these additional keys."""
        self._process.kill()
        self._process.wait()
        self._launch(self._stack, keys)

    def _launch(self, stack: contextlib.ExitStack, keys: dict[str, str]) -> None:
        config = os.path.join(self.directory, "zoo.cfg")
        with open(config, "w") as out:
            out.writelines("%s=%s\n" % pair for pair in {**self._keys, **keys, "clientPort": self.port}.items())
        # The harness leaves a row behind if it takes too long, so the server must end with its parent.
        command = self._prefix + ["setpriv", "--pdeathsig", "KILL", BINARY, "serve", config]
        with open(os.path.join(self.directory, "server.log"), "a") as log:
            self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        stack.callback(self._process.wait)
        stack.callback(self._process.kill)
        eventually(self._serves, "the start of the server in " + self.directory, 60)

    def _start(self, stack: contextlib.ExitStack) -> None:
        self._launch(stack, {})
        self.admin = KazooClient("127.0.0.1:%d" % self.port, timeout=40, auth_data=[("digest", "test:test")])
        stack.callback(self.admin.stop)
        self.admin.start(60)
        nodes = self.admin.transaction()
        nodes.create("/test")
        for name in NAMES + WRAPPERS:
            nodes.create("/test/" + name)
            for node in NODES:
                nodes.create("/test/%s/%s" % (name, node), node.encode())
        for node in NODES:  # each is also a LockingQueue
            nodes.create("/test/kazoo/%s/entries" % node)
            nodes.create("/test/kazoo/%s/taken" % node)
        nodes.commit()

    def _serves(self):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port), 5) as probe:
            probe.sendall(b"srvr")
            return b"Mode:" in probe.makefile("rb").read()

    def fill_disk(self):
        """Takes the free space of the small disk with a file that the server cannot purge, and writes until the server refuses.

        The writes are small and sequential, because one that is accepted and does not fit into the log would wait for space.
        """
        with open("/proc/%d/root%s/filler" % (self._process.pid, self._data), "wb", buffering=0) as filler, contextlib.suppress(OSError):
            for _ in range(DISK_MB + 1):
                filler.write(bytes(1 << 20))
        with contextlib.suppress(NotReadOnlyCallError):
            for _ in range(DISK_MB * 50):
                self.admin.set("/test", bytes(20_000))

    def limit(self, *arguments):
        command = [BINARY, "limit", *arguments, "--server", "127.0.0.1:%d" % self.port]
        result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if result.returncode != 0:
            raise AssertionError("%s failed: %s" % (" ".join(command), result.stderr))


class Admission(ThreadingHTTPServer):
    """A set or a queue entry at the node a waits for `release`, one at b is denied, and one at c gets an HTTP error."""

    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), _AdmissionHandler)
        self.release = threading.Event()
        self.keys = {
            "stages": "admission", "stage.admission.path": "/test", "stage.admission.timeout": "30s",
            "stage.admission.url": "http://127.0.0.1:%d" % self.server_port,
            "stage.admission.secret": "whsec_" + base64.b64encode(os.urandom(24)).decode(),
        }
        threading.Thread(target=self.serve_forever, daemon=True).start()


class _AdmissionHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        write = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        node = write["path"].split("/")[3] if write["operation"] == "setData" or "/entries/" in write["path"] else ""
        if node == "a":
            self.server.release.wait()
        with contextlib.suppress(OSError):  # the write has been abandoned
            self.send_response(500 if node == "c" else 200)
            self.end_headers()
            self.wfile.write(json.dumps({"allowed": node != "b"}).encode())

    def log_message(self, *_):
        pass
