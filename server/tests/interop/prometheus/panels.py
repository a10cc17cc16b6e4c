"""Asks a Prometheus what the panels of dashboards ask, until all of them have data: panels.py URL DASHBOARD.json NAMES"""
import json
import sys
import time
import urllib.parse
import urllib.request


def ask(url, query):
    with urllib.request.urlopen(url + "/api/v1/query?" + urllib.parse.urlencode({"query": query})) as answer:
        return json.load(answer)["data"]["result"]


def main(url, dashboard, names):
    with open(dashboard, encoding="utf-8") as f:
        queries = [t["expr"].replace("$job", "troupe").replace("$namespace", "") for p in json.load(f)["panels"] for t in p["targets"]]
    with open(names, encoding="utf-8") as f:
        queries += [line.split()[1] for line in f if line[0] in "+0"]
    # A disk that doesn't fill has no hour at which it is full.
    queries = [q.replace("[5m]", "[10s]").replace("[1m]", "[10s]") for q in queries if "deriv(" not in q]
    deadline = time.monotonic() + 25
    while queries:
        try:
            queries = [q for q in queries if not ask(url, q)]
        except OSError as err:  # it is starting
            if time.monotonic() > deadline:
                sys.exit(f"Prometheus doesn't answer: {err}")
        if time.monotonic() > deadline:
            sys.exit("no data for:\n  " + "\n  ".join(queries))
        time.sleep(0.3)


main(*sys.argv[1:])
