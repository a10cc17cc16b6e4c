"""ZooKeeper 3.10 with one CA and one single-purpose certificate for each direction of the connections between members."""

import os
import shutil
import subprocess

from harness import Skip, test
from servers import TMP
from takeovers import following, serve_alone, take_over
from work import at_work


def stores(usage):
    """Creates a CA and a certificate that has only this extended key usage. Returns the paths of the keystore and the truststore."""
    base = os.path.join(TMP, usage)
    new = ("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1")
    subprocess.run((*new, "-subj", "/CN=" + usage, "-keyout", base + "-ca.key", "-out", base + "-ca.pem"), check=True, capture_output=True)
    extensions = ("basicConstraints=CA:false", "subjectAltName=IP:127.0.0.1", "extendedKeyUsage=" + usage)
    with open(base + ".pem", "wb") as file:
        subprocess.run((*new, "-subj", "/CN=member", "-CA", base + "-ca.pem", "-CAkey", base + "-ca.key", "-keyout", "-",
                        *(word for one in extensions for word in ("-addext", one))), check=True, stdout=file, stderr=subprocess.DEVNULL)
    return base + ".pem", base + "-ca.pem"


@test(needs=("troupe",), slow=True)
def takeover_3_10_with_separate_stores():
    if not shutil.which("openssl"):
        raise Skip("openssl is missing")
    names = ("keyStore", "trustStore", "client.keyStore", "server.trustStore")
    files = stores("serverAuth") + stores("clientAuth")
    settings = "sslQuorum=true\n" + "".join("ssl.quorum.%s.location=%s\n" % pair for pair in zip(names, files))
    with following("stores", "3.10", settings) as (old, new):
        with at_work("3.10", new.hosts, old.hosts + "," + new.hosts) as work:
            work.goes_on()
            take_over(old, new)
            serve_alone(old, new)
            work.goes_on().unbroken()
