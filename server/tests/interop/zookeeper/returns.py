"""The way back: ZooKeeper starts on what Troupe has exported."""

import os
import shutil

from harness import test
from servers import TMP, troupe
from takeovers import followed, take_over


def there_and_back(release):
    """Clients keep their sessions and all that they have through both moves."""
    with followed("return-" + release, release, know=("new,old", "old,new")) as (old, new, work):
        take_over(old, new)
        work.goes_on()
        new.stop()
        state = os.path.join(TMP, "servers", "return-%s-state" % release)
        troupe("export", "--zookeeper", state, "--release", release, "--force",
               "--data", ",".join(os.path.join(server.folder, "zoo.cfg") for server in new))
        for server in old:
            data = os.path.join(server.folder, "data")
            os.rename(data, data + ".before")
            shutil.copytree(state, data)
            shutil.copy(os.path.join(data + ".before", "myid"), data)
        old.start().ready()
        work.goes_on()


@test(needs=("troupe",), slow=True)
def there_and_back_3_4():
    there_and_back("3.4")


@test(needs=("troupe",), slow=True)
def there_and_back_3_8():
    there_and_back("3.8")


@test(needs=("troupe",), slow=True)
def there_and_back_3_9():
    there_and_back("3.9")


@test(needs=("troupe",), slow=True)
def there_and_back_3_10():
    there_and_back("3.10")
