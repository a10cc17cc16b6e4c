"""An admission server for Troupe. Usage: python3 server.py PORT SECRET_FILE"""
import base64, hmac, json, signal, sys, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

KEY = base64.b64decode(Path(sys.argv[2]).read_text().split()[0].removeprefix("whsec_"))


def decide(write):
    """Values must be JSON objects, and get a default for "replicas". Empty values are allowed, because clients create parents that way."""
    if not write["value"]:
        return {"allowed": True}
    try:
        config = json.loads(base64.b64decode(write["value"]))
    except (ValueError, RecursionError):
        config = None
    if not isinstance(config, dict):
        return {"allowed": False, "reason": f"the value of {write['path']} must be a JSON object"}
    if "replicas" in config:
        return {"allowed": True}
    return {"allowed": True, "value": base64.b64encode(json.dumps(config | {"replicas": 1}).encode()).decode()}


def verify(headers, body):
    sent = headers.get("webhook-timestamp", "")
    if not sent.isdecimal() or abs(time.time() - int(sent)) > 300:
        return False
    want = b"v1," + base64.b64encode(hmac.digest(KEY, f"{headers.get('webhook-id')}.{sent}.".encode() + body, "sha256"))
    return any(hmac.compare_digest(got.encode(), want) for got in headers.get("webhook-signature", "").split())


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"  # keeps connections open
    disable_nagle_algorithm = True  # otherwise each response waits for a delayed ACK

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if not verify(self.headers, body):
            return self.send_error(401, "invalid signature")
        response = json.dumps(decide(json.loads(body))).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)


signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
ThreadingHTTPServer.request_queue_size = 128  # at least stage.admission.concurrency
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
