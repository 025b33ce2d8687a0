#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A script as users of the second release (c08c7d64) wrote it. It stays as it is.
# Needs tailrace and curl on the PATH, TAILRACE_SERVER with a broker, and HTTP with the address of its gateway.
set -eu

expect() { # what, pattern: standard input has a line that fits
  text=$(cat)
  printf '%s\n' "$text" | grep -q -- "$2" || { echo "$1: nothing fits '$2' in: $text" >&2; exit 1; }
}

# Commands
tailrace topics create second-orders -p 2 -c retention.ms=7d
printf 'a\tone\nb\ttwo\n' | tailrace produce second-orders -K '\t'
printf '{"key":"c","value":"three","headers":{"by":"script"}}\n' | tailrace produce second-orders --json
tailrace consume second-orders -e --from yesterday -K : | expect 'consume -K' '^a:one$'
tailrace consume -t second-orders -o beginning -c 3 | expect 'words of other tools' '^three$'
tailrace topics alter second-orders -c segment.bytes=1GiB --unset retention.ms -p 3
tailrace topics config second-orders | expect 'topics config' '^segment.bytes  *1073741824 '
tailrace consume second-orders -g second-readers -n 3 > /dev/null
tailrace groups reset second-readers --to earliest --yes > /dev/null
tailrace groups second-readers --json | expect 'groups --json' '"topic":"second-orders"'
tailrace nodes | expect 'nodes' '^1 '
tailrace quotas set user:alice producer_byte_rate=10MB > /dev/null
tailrace quotas | expect 'quotas' 'producer_byte_rate'
tailrace topics trim second-orders --before latest > /dev/null
tailrace groups delete second-readers > /dev/null
tailrace topics delete second-orders > /dev/null

# HTTP
json='content-type: application/json'
curl -sSf -H "$json" -d '{"name":"second-made"}' "$HTTP/v1/admin/topics" > /dev/null
curl -sSf -H "$json" -d '{"key":"a","value":"one"}' "$HTTP/v1/topics/second-made/records" > /dev/null
curl -sSf -H "$json" -d '{"filter":{"key":"a"},"order":"oldest","limit":10}' "$HTTP/v1/topics/second-made/search" |
  expect 'POST search' '"value":"one"'
curl -sSf "$HTTP/v1/admin/visitor" > /dev/null
curl -sSf "$HTTP/v1/admin/topics/second-made/groups" | expect 'GET groups of a topic' '"items":\['
curl -sSf "$HTTP/v1/admin/quotas" | expect 'GET quotas' 'producer_byte_rate'
curl -sSN --max-time 3 "$HTTP/v1/topics/second-made/records?from=earliest" > events.txt 2> /dev/null || true
expect 'the event begin' '^event: begin$' < events.txt
expect 'records as events' '"value":"one"' < events.txt
