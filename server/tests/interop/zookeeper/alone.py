"""The same work at ZooKeepers alone: what fails here speaks about the tests."""

import os

from harness import test
from servers import zookeepers
from work import at_work

if os.environ.get("INTEROP_KIND") == "zookeeper":

    def restarted(release):
        """Members are killed one after the other, and then all at once."""
        with zookeepers("alone-" + release, release) as servers:
            servers.start().ready()
            with at_work(release, servers.hosts, servers.hosts) as work:
                for server in servers:
                    work.goes_on()
                    server.kill()
                    server.start().ready()
                work.goes_on()
                servers.kill()
                servers.start().ready()

    @test()
    def alone_3_4():
        restarted("3.4")

    @test()
    def alone_3_8():
        restarted("3.8")

    @test()
    def alone_3_9():
        restarted("3.9")

    @test()
    def alone_3_10():
        restarted("3.10")
