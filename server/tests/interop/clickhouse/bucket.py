"""A read-only S3 bucket on the loopback interface, with as much of the protocol as S3Queue uses."""

import contextlib
import http.server
import threading
import urllib.parse

ENTRY = "<Contents><Key>%s</Key><Size>%d</Size><ETag>&quot;1&quot;</ETag><LastModified>2025-01-01T00:00:00Z</LastModified></Contents>"


@contextlib.contextmanager
def bucket(files):
    """Serves files, given as a dictionary of names and contents, and yields the bucket's URL."""
    entries = "".join(ENTRY % (name, len(files[name])) for name in sorted(files))
    listing = "<ListBucketResult><IsTruncated>false</IsTruncated>%s</ListBucketResult>" % entries

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_HEAD(self):
            name = urllib.parse.urlsplit(self.path).path.rpartition("/")[2]
            body = files.get(name, listing).encode()
            self.send_response(200)
            self.send_header("ETag", '"1"')
            self.send_header("Content-Length", str(len(body)))
            self.send_header("Connection", "close")
            self.end_headers()
            return body

        def do_GET(self):
            self.wfile.write(self.do_HEAD())

        def log_message(self, *_):
            """Keeps requests out of the suite's output."""

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 128

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield "http://127.0.0.1:%d/bucket" % server.server_port
        finally:
            server.shutdown()
