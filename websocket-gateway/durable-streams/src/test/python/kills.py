# SPDX-License-Identifier: Apache-2.0
"""The stock client writes numbers to the stream "py" and follows "js". StreamKillsIT passes a node's address, judges the
output, and closes the standard input to end the writes."""

import itertools
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import httpx
from durable_streams import DurableStream, DurableStreamError, FetchError, stream

END = -1
FAILURES = (DurableStreamError, FetchError, httpx.TransportError)
NODE = sys.argv[1]
stopped = threading.Event()
client = httpx.Client(timeout=60, trust_env=False)


def report(event: str, number: int) -> None:
    sys.stdout.write(f"{event} {number}\n")
    sys.stdout.flush()


def write() -> None:
    handle = DurableStream(f"{NODE}/v1/stream/py", content_type="application/json", client=client)

    def send(number: int) -> bool:
        time.sleep(0.1)
        try:
            handle.append(number)
        except FAILURES:
            return False
        return True

    for number in itertools.takewhile(lambda _: not stopped.is_set(), itertools.count()):
        if send(number):
            report("acked", number)
    while not send(END):
        pass


def follow() -> None:
    offset = "-1"
    while True:
        try:
            with stream(f"{NODE}/v1/stream/js", offset=offset, live="long-poll", client=client) as response:
                for batch in response.iter_json_batches():
                    for number in batch:
                        report("read", number)
                    if END in batch:
                        return
                    offset = response.offset
        except FAILURES as failure:
            print(f"the reader resumes at {offset}: {failure}", file=sys.stderr)
        time.sleep(0.2)


with ThreadPoolExecutor() as threads:
    running = [threads.submit(write), threads.submit(follow)]
    sys.stdin.read()
    stopped.set()
    for it in running:
        it.result()
