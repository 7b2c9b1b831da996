"""Registers an instance of a service while this program runs, and prints all instances at each change:
    python3 examples/agent/instance.py printing http://10.0.0.7:8080
"""

import json
import os
import sys
import threading
import time
from contextlib import suppress
from urllib.parse import quote
from urllib.request import Request, urlopen
from uuid import uuid4

AGENT = os.environ.get("DISGOVER_AGENT", "http://127.0.0.1:8642")


def ask(method, path, body=None):
    """Returns the response's JSON and headers. Raises OSError; the body of an HTTPError gives the reason."""
    data = None if body is None else json.dumps(body).encode()
    request = Request(AGENT + path, data, {"Content-Type": "application/json"}, method=method)
    with urlopen(request, timeout=60) as answer:
        return json.loads(answer.read() or "null"), answer.headers


def keep(path, instance, ended):
    """Renews the lease, also at a restarted agent. If this program is killed, the lease expires."""
    while not ended.wait(10):
        with suppress(OSError):
            ask("PUT", path, instance)


if len(sys.argv) != 3:
    sys.exit(__doc__)
_, service, url = sys.argv
instance = {"service": service, "data": {"url": url}, "ttl": 30}
path = f"/v1/names/{quote(service, safe='')}-{uuid4()}"
ask("PUT", path, instance)
ended = threading.Event()
threading.Thread(target=keep, args=(path, instance, ended)).start()
try:
    index = "0"
    while True:
        try:
            answer, headers = ask("GET", f"/v1/services/{quote(service, safe='')}?after={index}&wait=30s")
        except OSError as fault:
            print(fault, file=sys.stderr)
            time.sleep(1)
            continue
        if headers["X-Disgover-Index"] != index:
            print(*(other.get("data", {}).get("url") for other in answer["instances"]), flush=True)
        index = headers["X-Disgover-Index"]
except KeyboardInterrupt:
    pass
finally:
    ended.set()
    with suppress(OSError):
        ask("DELETE", path)
