"""The ensemble from troupe init, and the commands of its operator."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess

from kazoo.client import KazooClient

from harness import eventually

WORK = pathlib.Path(os.environ["INTEROP_TMP"])
ADMIN = WORK / "prod/admin"


class Ensemble:
    def __init__(self):
        script = pathlib.Path(__file__).parents[1] / "production"
        self.process = subprocess.Popen([script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addresses = self.process.stdout.readline().strip().split(",")
        assert len(self.addresses) == 3, "the ensemble did not start"
        self.pids = dict(zip(self.addresses, map(int, self.process.stdout.readline().split(","))))

    def close(self):
        self.process.communicate()

    def shell(self, command, stdin="", check=True):
        """Runs a command line as admin, and returns its output."""
        script = 'troupe() { "$INTEROP_BINARY" "$@"; }; . prod/admin/env; ' + command
        result = subprocess.run(["bash", "-ec", script], cwd=WORK, input=stdin, capture_output=True, text=True, timeout=120)
        assert result.returncode == 0 or not check, "%s: %s%s" % (command, result.stdout, result.stderr)
        return result.stdout

    @contextlib.contextmanager
    def frozen_leader(self, address):
        """Makes a member the leader, and keeps it stopped with SIGSTOP."""
        host = address.split(":")[0]
        member = re.search(r"server\.(\d+)=%s:" % re.escape(host), self.shell("troupe cli config"))[1]
        transfer = "troupe cli move-leader %s >&2 && echo moved" % member
        eventually(lambda: self.shell(transfer, check=False), host + " becomes the leader", 120)
        os.kill(self.pids[address], signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.pids[address], signal.SIGCONT)
        self.shell("troupe cli --server %s --waitforconnection sync /" % address)

    @contextlib.contextmanager
    def login(self, user, password):
        """Opens a Kazoo session that has seen all earlier writes."""
        sasl = {"mechanism": "DIGEST-MD5", "username": user, "password": password}
        zk = KazooClient(",".join(self.addresses), timeout=30, use_ssl=True, ca=str(ADMIN / "member-ca.pem"), sasl_options=sasl)
        zk.start(60)
        try:
            zk.sync("/")
            yield zk
        finally:
            zk.stop()
            zk.close()
