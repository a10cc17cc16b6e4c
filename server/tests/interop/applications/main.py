"""Runs the applications of the manual on one ensemble at the same time, through frozen leaders. Arguments select applications."""

import concurrent.futures
import contextlib
import sys
import time

import isolation
import page
from application import HERE, Application
from ensemble import ADMIN, Ensemble
from harness import equal

# A freeze outlasts the longest session timeout, 40 seconds, so every session of the member must move or expire.
FREEZE_SECONDS = 45


def all_work(applications):
    with concurrent.futures.ThreadPoolExecutor(len(applications)) as pool:
        results = [pool.submit(application.work) for application in applications]
    failures = [str(result.exception()) for result in results if result.exception()]
    assert not failures, "\n".join(failures)


def freeze_leaders(ensemble, applications):
    """Freezes each member in turn, so that every application loses its own server at least once."""
    for address in ensemble.addresses:
        with ensemble.frozen_leader(address):
            end = time.monotonic() + FREEZE_SECONDS
            all_work(applications)
            time.sleep(max(0, end - time.monotonic()))
            all_work(applications)
        all_work(applications)
        print("ok all work during and after a freeze of the leader " + address.split(":")[0])


def check_isolation(ensemble, applications):
    with contextlib.ExitStack() as stack:
        admin = stack.enter_context(ensemble.login("admin", (ADMIN / "password").read_text().strip()))
        sessions = {each.user: stack.enter_context(ensemble.login(each.user, each.password)) for each in applications}
        subtrees = {subtree for application in applications for subtree in application.subtrees}
        equal({"/" + name for name in admin.get_children("/")}, subtrees | {"/zookeeper"}, "the top-level nodes")
        for application in applications:
            nodes, refusals = isolation.check(admin, application, sessions)
            print("ok %s: %d nodes, %d requests of the other logins refused" % (application.name, nodes, refusals))


def main(names):
    sections = page.read()
    drivers = {pom.parent.name for pom in HERE.glob("*/pom.xml")} | {file.name.split("_")[0] for file in HERE.glob("*_driver.py")}
    equal(set(sections), drivers, "the applications on the page")
    names = names or list(sections)
    assert drivers.issuperset(names), "unknown application: choose from " + ", ".join(sections)
    with contextlib.ExitStack() as stack:
        ensemble = stack.enter_context(contextlib.closing(Ensemble()))
        applications = []
        for name in names:  # on a small machine, JVMs that start together exceed their own timeouts for connecting
            application = stack.enter_context(contextlib.closing(Application(name, sections[name], ensemble)))
            application.work()
            applications.append(application)
        print("ok started with the page's settings: " + ", ".join(names))
        freeze_leaders(ensemble, applications)
        check_isolation(ensemble, applications)
        for application in applications:
            application.check_log()
        print("ok no application has logged a refusal or an invalid list of members")
    print("%d applications, %d frozen leaders" % (len(applications), len(ensemble.addresses)))


if __name__ == "__main__":
    main(sys.argv[1:])
