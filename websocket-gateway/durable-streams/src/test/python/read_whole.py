# SPDX-License-Identifier: Apache-2.0
"""read_whole.py URL COUNT: checks that the stock client reads the numbers from 0 to COUNT - 1 in one call."""

import sys

from durable_streams import stream

url: str = sys.argv[1]
count: int = int(sys.argv[2])
with stream(url, live=False) as response:
    numbers: list[int] = response.read_json()
assert len(numbers) == count, f"read {len(numbers)} of {count} messages"
assert numbers == list(range(count)), "the messages differ"
