"""The manual's live migration: from a plaintext ZooKeeper to the secure ensemble of `troupe init`."""

import os
import subprocess

from harness import equal, eventually, test
from servers import BINARY, TMP, Ensemble, Server, ask, free_port, troupe, zookeepers
from takeovers import HOOK, serve_alone
from work import at_work

HOSTS = ("127.0.0.11", "127.0.0.12", "127.0.0.13")
SPARE = "127.0.0.14"


class Host(Server):
    """A member that runs on the files of `troupe init`. All members have the same ports."""

    def __init__(self, out, host, port):
        folder = os.path.join(out, host)
        super().__init__(folder, (port,) * 4, (BINARY, "serve", os.path.join(folder, "zoo.cfg")))
        self.address = "%s:%d" % (host, port)

    @property
    def _pid_file(self):
        return super()._pid_file + "-" + os.path.basename(self.folder)


class Site:
    """The directory of `troupe init --follow-zookeeper`, and its operator."""

    def __init__(self, name, old):
        self.out, self.old, self.port = os.path.join(TMP, "servers", name + "-new"), old, free_port()
        ports = ["--%s-port=%d" % (kind, free_port()) for kind in ("client", "quorum", "election", "admin", "metrics")]
        follow = ",".join(server.quorum for server in old)
        troupe("init", *HOSTS, "--out", self.out, "--follow-zookeeper", follow, "--plaintext-port=%d" % self.port, *ports)
        self.members = Ensemble(Host(self.out, host, self.port) for host in HOSTS)
        for member in self.members:
            member.configure(lambda text: text + "maxSessionTimeout=60000\nextendedTypesEnabled=true\n")

    def shell(self, script, *arguments):
        """Runs a script after admin/env."""
        prelude = 'set -e; . "$OUT/admin/env"; troupe() { "$BINARY" "$@"; }; '
        env = {**os.environ, "OUT": self.out, "BINARY": BINARY}
        return subprocess.run(("sh", "-c", prelude + script, "sh", *arguments), env=env, capture_output=True, text=True, timeout=150, check=False)

    def must(self, script, *arguments):
        done = self.shell(script, *arguments)
        equal(done.returncode, 0, "exit code of %s: %s%s" % (script, done.stdout, done.stderr))
        return done.stdout

    def take_over(self):
        eventually(lambda: self.shell("troupe takeover --force --dry-run").returncode == 0, "troupe takeover --dry-run succeeds", 60)
        self.must('troupe takeover --force --yes --hook "$1"', HOOK)
        serve_alone(self.old, self.members)

    def in_sync(self, count):
        eventually(lambda: "%d of %d voters are in sync" % (count, count) in self.shell("troupe status").stdout, "%d members in sync" % count, 60)


@test(needs=("troupe",), slow=True)
def migration_with_init():
    """The six steps. The result requires TLS and logins, and accepts a further host."""
    with zookeepers("init", "3.8") as old:
        site = Site("init", old)
        with site.members as new:
            old.start().ready()
            troupe("cli", "--server", old.hosts, "create", "/shop", "stock")
            new.start().ready()
            troupe("compare", old.hosts, new.hosts)
            with at_work("3.8", new.hosts, old.hosts + "," + new.hosts) as work:
                work.goes_on()
                site.take_over()
                work.goes_on().unbroken()
            site.must("echo shop-secret | troupe user add shop --password-stdin")
            site.must("troupe user add shop --subtree /shop --yes")
            advice = troupe("init", "--finish-migration", "--out", site.out)
            site.must("troupe roll --yes")
            site.must(advice.splitlines()[-1])
            site.in_sync(3)

            shop = "export TROUPE_SASL_USER=shop TROUPE_SASL_PASSWORD=shop-secret; "
            equal(site.must(shop + "troupe cli get /shop").strip(), "stock", "the application's data")
            equal(site.shell(shop + "troupe cli create /other").returncode != 0, True, "the root is protected")
            anonymous = site.shell("unset TROUPE_SASL_USER TROUPE_SASL_PASSWORD; troupe cli get /zookeeper/config")
            equal(anonymous.returncode != 0, True, "a login is required")
            equal([ask(member.address) for member in new], [""] * 3, "replies on the plaintext ports")
            troupe("init", SPARE, "--add", "--out", site.out)
            new.append(Host(site.out, SPARE, site.port).start())
            site.in_sync(4)


@test(needs=("troupe",))
def migration_finished_too_early():
    """The members refuse a roll before the takeover. Afterward, they start with the new files even if all of them stop together."""
    with zookeepers("early", "3.8") as old:
        site = Site("early", old)
        with site.members as new:
            old.start().ready()
            new.start().ready()
            troupe("init", "--finish-migration", "--out", site.out)
            roll = site.shell("troupe roll --yes --force --wait 10s")
            equal("troupe takeover first" in roll.stdout + roll.stderr, True, "the roll is refused: %s" % (roll,))
            site.take_over()
            site.must("troupe cli create /kept value")
            site.in_sync(3)
            new.kill()
            new.start()
            site.in_sync(3)
            equal(site.must("troupe cli get /kept").strip(), "value", "the data after the restart")
