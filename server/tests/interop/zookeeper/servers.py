"""Servers of both kinds that belong to one test: processes which it kills, freezes and starts again."""

import contextlib
import os
import random
import re
import signal
import socket
import subprocess

from harness import Skip, eventually

TMP = os.environ["INTEROP_TMP"]
PIDS = os.path.join(TMP, "pids")
BINARY = os.environ.get("INTEROP_BINARY", "")
# What the members of an ensemble have in common, whatever their kind. Short ticks keep the pauses short.
SETTINGS = """\
tickTime=500
initLimit=20
syncLimit=10
maxClientCnxns=0
4lw.commands.whitelist=*
extendedTypesEnabled=true
clientPortAddress=127.0.0.1
admin.serverAddress=127.0.0.1
maxSessionTimeout=60000
preAllocSize=64
snapCount=2000
DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=
"""
MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
# A small heap and the quick compiler: the servers live for seconds, and many run side by side.
JAVA = ("java", "-Xmx160m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
COMMAND_SECONDS_MAX = 60

_taken = set()


def free_port():
    """A loopback port that nobody listens on, below those that the kernel hands out by itself."""
    while True:
        port = random.randrange(20000, 32000)
        with socket.socket() as probe:
            if port not in _taken and probe.connect_ex(("127.0.0.1", port)):
                _taken.add(port)
                return port


def ask(address, word="srvr"):
    """The answer to a four-letter word; "" if there is none."""
    host, port = address.split(":")
    try:
        with socket.create_connection((host, int(port)), 2) as connection:
            connection.sendall(word.encode())
            return b"".join(iter(lambda: connection.recv(65536), b"")).decode()
    except OSError:
        return ""


class Server:
    """One server: a folder with zoo.cfg, and a process that is there or not."""

    def __init__(self, folder, ports, command):
        """`ports` are those for clients, for learners, for the election and for HTTP."""
        self.folder, self.ports, self.command = folder, ports, command
        self.address, self.quorum, _, self.http = ("127.0.0.1:%d" % port for port in ports)
        self.log = os.path.join(folder, "server.log")
        self._process = None

    def start(self):
        """Starts the server, for the first time or again; `ready` waits for it."""
        with open(self.log, "ab") as log:
            self._process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder)
        with open(self._pid_file, "w") as file:
            file.write(str(self._process.pid))
        return self

    @property
    def _pid_file(self):
        """By port, for hooks. The script of the suite ends what a test that hangs leaves behind."""
        return os.path.join(PIDS, self.address.split(":")[1])

    def configure(self, change):
        """Writes what `change` makes of its zoo.cfg."""
        path = os.path.join(self.folder, "zoo.cfg")
        with open(path) as file:
            text = change(file.read())
        with open(path, "w") as file:
            file.write(text)

    @property
    def pid(self):
        return self._process.pid if self._process else None

    def runs(self):
        return self._process is not None and self._process.poll() is None

    def mode(self):
        """How it serves: standalone, leader, follower, observer; "" if it doesn't."""
        found = re.search(r"^Mode: (\w+)$", ask(self.address), re.M)
        return found.group(1) if found else ""

    def zxid(self):
        found = re.search(r"^Zxid: 0x([0-9a-f]+)$", ask(self.address), re.M)
        return int(found.group(1), 16) if found else None

    def ready(self):
        """Waits until it serves clients."""

        def serves():
            if not self.runs():
                raise AssertionError("%s has ended with %s" % (self.folder, self._process.returncode))
            return self.mode()

        try:
            eventually(serves, "%s serves" % self.folder, 60)
        except AssertionError as error:
            raise AssertionError("%s\n%s" % (error, self.tail())) from None
        return self

    def tail(self, lines=25):
        """The end of what it has logged."""
        with open(self.log, errors="replace") as log:
            return "".join(log.readlines()[-lines:])

    def signal(self, number):
        if self.runs():
            self._process.send_signal(number)

    def freeze(self):
        self.signal(signal.SIGSTOP)

    def thaw(self):
        self.signal(signal.SIGCONT)

    def kill(self):
        """SIGKILL: no word to anybody."""
        self._end(signal.SIGKILL)

    def stop(self):
        """Asks it to end, and waits until it has."""
        self._end(signal.SIGTERM)

    def _end(self, number):
        self.signal(number)
        if self._process:
            self._process.wait(30)
            with contextlib.suppress(FileNotFoundError):
                os.remove(self._pid_file)


class Ensemble(list):
    """Servers that belong together; they end with the `with` block."""

    @property
    def hosts(self):
        """The connection string."""
        return ",".join(server.address for server in self)

    def start(self):
        for server in self:
            server.start()
        return self

    def ready(self):
        for server in self:
            server.ready()
        return self

    def leader(self):
        """The one that leads, or serves alone."""
        return eventually(lambda: next((s for s in self if s.mode() in ("leader", "standalone")), None), "a leader of %s" % self.hosts)

    def followers(self):
        leader = self.leader()
        return [server for server in self if server is not leader]

    def kill(self):
        for server in self:
            server.kill()

    def stop(self):
        """The followers first, so that the leader is there to the end."""
        for server in (*self.followers(), self.leader()):
            server.stop()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()


def members(name, count, command, settings="", old=False):
    """The folders of `count` servers, each with zoo.cfg and myid. `command` makes the command line from the path of zoo.cfg.
    Server lines are written as ZooKeeper 3.4 wants them if `old`, else with the client's address in them."""
    made, ports = Ensemble(), [[free_port() for _ in range(4)] for _ in range(count)]
    lines = ["server.%d=127.0.0.1:%d:%d" % (i + 1, p[1], p[2]) + ("" if old else ";127.0.0.1:%d" % p[0]) for i, p in enumerate(ports)]
    for number, port in enumerate(ports):
        folder = os.path.join(TMP, "servers", name, str(number + 1))
        os.makedirs(os.path.join(folder, "data"))
        config = os.path.join(folder, "zoo.cfg")
        with open(config, "w") as file:
            file.write("%sdataDir=%s/data\nclientPort=%d\nadmin.serverPort=%d\n%s" % (SETTINGS, folder, port[0], port[3], settings))
            if count > 1:
                file.write("\n".join(lines) + "\n")
        if count > 1:
            with open(os.path.join(folder, "data", "myid"), "w") as file:
                file.write("%d\n" % (number + 1))
        made.append(Server(folder, port, command(config)))
    return made


def zookeepers(name, release, count=3, settings=""):
    """Real ZooKeepers of a release, not started yet. The script of the suite has found its jars, or not."""
    path = os.environ.get("INTEROP_ZOOKEEPER_" + release.replace(".", "_"))
    if not path:
        raise Skip("ZooKeeper %s can't be had here" % release)
    command = lambda config: (*JAVA, "-Dzookeeper.admin.enableServer=false", "-cp", path, MAIN, config)
    return members(name, count, command, settings, old=release == "3.4")


def troupes(name, count=3, settings=""):
    """Servers of the program that is tested, not started yet."""
    return members(name, count, lambda config: (BINARY, "serve", config), settings)


def successors(servers):
    """Troupe in the folders of servers that have ended, with their zoo.cfg as it is."""
    return Ensemble(Server(s.folder, s.ports, (BINARY, "serve", os.path.join(s.folder, "zoo.cfg"))) for s in servers)


def run(*arguments):
    """Runs a command of the program to its end."""
    return subprocess.run((BINARY, *arguments), capture_output=True, text=True, timeout=COMMAND_SECONDS_MAX, check=False)


def troupe(*arguments, code=0):
    """The same, and returns what it prints; another exit code is a failure, unless `code` is None."""
    done = run(*arguments)
    if code is not None and done.returncode != code:
        raise AssertionError("troupe %s: exit code %d, want %d: %s%s" % (" ".join(arguments), done.returncode, code, done.stdout, done.stderr))
    return done.stdout
