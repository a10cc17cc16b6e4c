"""An application's process, which has only the page's settings to reach the ensemble.

The process runs a driver. For each line of standard input, the driver creates something with that name (a topic, a table, a job) through
the ensemble and uses it. It then prints "ok", or an error on one line.
"""

import contextlib
import itertools
import os
import pathlib
import re
import secrets
import select
import shutil
import socket
import subprocess
import sys
import time

import page
from ensemble import ADMIN, WORK

HERE = pathlib.Path(__file__).parent
WORK_TIMEOUT = 300  # seconds; all applications work at the same time, possibly on two cores
RETRY_INTERVAL = 2  # seconds

OPENED_PACKAGES = ["java.lang", "java.lang.reflect", "java.net", "java.nio", "java.util", "jdk.internal.misc", "sun.nio.ch"]
JAVA = [
    "java", "-Xmx768m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Djdk.net.hosts.file=hosts", "-Djava.net.preferIPv4Stack=true",
    "-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dlog4j2.level=INFO",
    *("--add-opens=java.base/%s=ALL-UNNAMED" % name for name in OPENED_PACKAGES),
]

# Some applications only log a refusal or an unreadable list of members, and continue without a part of their function.
HIDDEN_FAILURE = re.compile(r".*(NoAuth|AuthFailed|failed to authenticate|does not have the form|Invalid config event).*")


class Application:
    def __init__(self, name, blocks, ensemble):
        self.name = name
        self.log = WORK / (name + ".log")
        self.items = ("item%d" % number for number in itertools.count())
        self.password = secrets.token_hex(12)
        command = blocks["sh"].strip()
        self.user = command.split()[3]
        self.subtrees = re.findall(r"--subtree (\S+)", command)
        ensemble.shell(command + " --password-stdin", self.password)
        self.start({language: page.fill_in(text, ensemble.addresses, self.user, self.password) for language, text in blocks.items()})

    def start(self, blocks):
        directory = WORK / self.name
        directory.mkdir(exist_ok=True)
        shutil.copy(ADMIN / "member-ca.pem", directory)
        for language in blocks.keys() - {"sh", "text"}:
            file = "login.jaas" if language == "jaas" else self.name + "." + language
            (directory / file).write_text(blocks[language])
        if (HERE / self.name / "pom.xml").exists():
            (directory / "hosts").write_text("127.0.0.1 localhost %s\n" % socket.gethostname())
            classpath = (directory / "classpath").read_text().strip()
            command = [*JAVA, "-Duser.home=%s" % directory, "-Djava.io.tmpdir=%s" % directory, *blocks["text"].split()]
            command += ["-cp", classpath, "applications.Main"]
        else:
            python = os.environ["CHDB_PYTHON"] if self.name == "clickhouse" else sys.executable
            command = [python, HERE / (self.name + "_driver.py")]
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(command, cwd=directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)

    def close(self):
        self.process.kill()
        self.process.wait()

    def work(self):
        """Retries until the application has completed one item, because a call may fail while it starts or changes its server."""
        deadline = time.monotonic() + WORK_TIMEOUT
        reply = "no reply"
        while (remaining := deadline - time.monotonic()) > 0:
            with contextlib.suppress(BrokenPipeError):  # reported below
                self.process.stdin.write(next(self.items).encode() + b"\n")
            if not select.select([self.process.stdout], [], [], remaining)[0]:
                break
            reply = self.process.stdout.readline().decode().strip()
            if reply == "ok":
                return
            if not reply:
                reply = "exited with code %d" % self.process.wait()
                break
            print("retrying %s: %.200s" % (self.name, reply))
            time.sleep(RETRY_INTERVAL)
        raise AssertionError("%s: %s; the end of its log:\n%s" % (self.name, reply, self.log.read_text(errors="replace")[-3000:]))

    def check_log(self):
        for line in self.log.read_text(errors="replace").splitlines():
            assert not HIDDEN_FAILURE.match(line), "%s has logged: %s" % (self.name, line)
