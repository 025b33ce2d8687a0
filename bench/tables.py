#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the tables of docs/benchmarks.md with one build on one machine, and prints them as Markdown.

Each finished section is saved, so a second call measures only the missing ones. The exit code is 1 if a selected
section has failed or lacks a figure. docs/internals/running-benchmarks.md lists what the sections need.
"""
import argparse
import datetime
import hashlib
import json
import math
import os
import re
import shlex
import statistics
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

HOME = Path(__file__).resolve().parent.parent

# With less, a latency is mostly time in the scheduler's queues.
MIN_IDLE_PERCENT = 20

# The names under which the commands report each side, without a version.
OURS, UNSYNCED, KAFKA, DURABLE = 'Tailrace', 'unsynced Tailrace', 'Apache Kafka', 'durable Kafka'
CENTRIFUGO, NATS = 'Centrifugo', 'NATS'


class Failure(Exception):
    """A section has no valid table."""


def markdown(head, rows):
    lines = ['| ' + ' | '.join(cells) + ' |' for cells in [head, *rows]]
    return '\n'.join([lines[0], '|---' * len(head) + '|', *lines[1:]])


def number(value):
    """Formats a number with at least three digits, as the bench does."""
    return f'{value:,.{sum(0 < abs(value) < limit for limit in (1, 10, 100))}f}'


def ratio(dividends, divisors):
    """Returns the median and the range of the rounds' ratios."""
    if min(divisors) <= 0:
        return '–'
    ratios = [a / b for a, b in zip(dividends, divisors, strict=True)]
    return f'{statistics.median(ratios):.2f}' + (f' ({min(ratios):.2f} to {max(ratios):.2f})' if len(ratios) > 1 else '')


@dataclass
class Comparison:
    """A table from the JSON of `tailrace bench`. A column is a side, or a pair of sides for their ratio."""

    columns: list
    titles: dict

    def __call__(self, outputs):
        measures = {it['name']: it for output in outputs for it in json.loads(output)['measures']}
        self.check(measures)
        head = [it if isinstance(it, str) else self.heading(*it) for it in self.columns]
        rows = [[title, *(self.cell(measures, name, it) for it in self.columns)] for name, title in self.titles.items()]
        return markdown(['', *head], rows)

    def heading(self, dividend, divisor):
        return f'ratio to {divisor}' if dividend == self.columns[0] else f'{dividend} ÷ {divisor}'

    def check(self, measures):
        for side in (it for it in self.columns if isinstance(it, str)):
            for name in measures:
                if name.endswith('.all.failed') and any(self.samples(measures, name, side)):
                    raise Failure(f'{side} has failed records ({name})')
            for workload in {name.split('.')[0] for name in self.titles if re.search(r'\.p\d+$', name)}:
                idle = statistics.median(self.samples(measures, workload + '.idle_cpu', side))
                if idle < MIN_IDLE_PERCENT:
                    raise Failure(f'{workload} left only {idle:.0f} % of the CPU idle on {side}; '
                                  'stop other programs, or lower the rate of this section')

    def cell(self, measures, name, column):
        if isinstance(column, str):
            return number(statistics.median(self.samples(measures, name, column)))
        return ratio(*(self.samples(measures, name, side) for side in column))

    def samples(self, measures, name, side):
        sides = {re.sub(r' [\d.]+$', '', key): value for key, value in measures.get(name, {}).items()}
        found = [float(it) for it in sides.get(side, {}).get('samples', [])]
        if not found or not all(map(math.isfinite, found)):
            raise Failure(f'{side} has no figure for {name}')
        return found


class ClientComparison(Comparison):
    """All clients use one node, so the end of a measure's name tells the side."""

    SUFFIXES = {'reactive client': 'tailrace', 'tuned kafka-clients': 'kafka', 'default kafka-clients': 'kafka_defaults'}

    def __init__(self, titles):
        ours, *peers = self.SUFFIXES
        super().__init__([ours, *peers, *((ours, peer) for peer in peers)], titles)

    def samples(self, measures, name, side):
        return super().samples(measures, f'clients.{name}.{self.SUFFIXES[side]}', OURS)


def beside(*peers):
    return [OURS, *peers, *((OURS, peer) for peer in peers)]


def printed_rows(output, first_heading, count):
    """Returns the rows of a table that a command has printed amid other lines, each as a dictionary by heading."""
    table = output[max(0, output.find(f'| {first_heading} |')):]
    lines = [[cell.strip() for cell in line.split('|')] for line in re.findall(r'\|( .*)\|$', table, re.MULTILINE)]
    if len(lines) != count + 1 or lines[0][0] != first_heading:
        raise Failure(f'the command has printed no table "{first_heading}" with {count} rows')
    return [dict(zip(lines[0], line)) for line in lines[1:]]


def processing_table(outputs):
    rows = printed_rows(outputs[0], 'client, work', 4)
    return markdown([it.replace(', us', ', µs') for it in rows[0]], [it.values() for it in rows])


def features_table(outputs):
    table = outputs[0][outputs[0].find('| row |'):].strip()
    if not table.startswith('| row |') or 'not run:' in table:
        raise Failure('the command has printed no complete table of features; see its log')
    return table


def failover_table(outputs):
    rows = []
    for what in 'an acknowledgement', 'a record read':
        found = re.search(rf'without {what} n=\d+ p50=(\d+) ms p99=\d+ ms max=(\d+) ms', outputs[0])
        if not found:
            raise Failure(f'the command has printed no time without {what}')
        rows.append([what, *(f'{int(ms) / 1000:.2f}' for ms in found.groups())])
    return markdown(['the time without', 'median, s', 'longest, s'], rows)


def sick_table(outputs):
    silent, hung = printed_rows(outputs[0], 'fault', 2)
    titles = {
        'new leader': 'other nodes lead',
        'reactive producer': 'the reactive client writes, with its defaults',
        'producer': "Kafka's producer writes, with a request timeout of 3 s",
        'all clients': 'groups and transactions have committed too, with that timeout',
        'default producer': "Kafka's producer writes, with its defaults",
    }
    for key in titles:
        if silent.get(key, '-') == '-':
            raise Failure(f'the command has printed no time for "{key}"')
    # Only a silent machine stays sick until the default producer has continued.
    return markdown(['the time until', 'the machine goes silent', 'its disk hangs'],
                    [[title, silent[key], hung[key].replace('-', 'after the repair')] for key, title in titles.items()])


class Section:
    """Commands, and the function that turns their outputs into a table. `seconds` is an estimate for two slow cores."""

    def __init__(self, seconds, commands, table, needs_root=False):
        self.seconds = seconds
        self.commands = commands
        self.table = table
        self.needs_root = needs_root


BENCH = 'bin/tailrace bench --cores all'
FEATURES = 'bin/tailrace bench features'
BOTH = f'{BENCH} --peer kafka --peer kafka-durable'
PUSH = 'bin/tailrace bench gateway --cores all --tls --peer centrifugo:$CENTRIFUGO'
ALL_PUSH = f'{PUSH} --peer nats:$NATS'

LATENCY = {
    'quiet.ack.p50': 'acknowledgement: p50, ms',
    'quiet.all.ack.p99': '… p99 of all rounds',
    'quiet.delivery.p50': 'delivery: p50, ms',
    'quiet.cpu_without_jit': 'CPU for a record, µs',
    'quiet.cpu_per_record': '… with the JIT compiler',
    'quiet.first.cpu_per_record': '… the same in the first round',
    'quiet.idle_cpu': 'idle CPU, %',
}

SECTIONS = {
    'features': Section(1000, [FEATURES], features_table),
    'browsers': Section(800, [
        f'{ALL_PUSH} --only broadcast --broadcasts 3 --warm 4 --settle 20 --rounds 6',
        f'{ALL_PUSH} --only keyed --rate 2500 --warm 10 --settle 40 --rounds 6',
        f'{ALL_PUSH} --only idle --rounds 1',
    ], Comparison(beside(CENTRIFUGO, NATS), {
        'broadcast.cpu': '**A broadcast to 5,000 clients**: CPU for a delivery, µs',
        'broadcast.p50': '… latency p50, ms',
        'broadcast.p99': '… p99',
        'broadcast.idle_cpu': '… idle CPU, %',
        'broadcast.first.cpu': '… CPU for a delivery on a new server, µs',
        'broadcast.warm_up.jit': '… share of the compilers at the end of the warm-up, %',
        'keyed.cpu': '**5,000 clients with a key each**: CPU for a delivery, µs',
        'keyed.p50': '… latency p50, ms',
        'keyed.p99': '… p99',
        'keyed.idle_cpu': '… idle CPU, %',
        'keyed.first.cpu': '… CPU for a delivery on a new server, µs',
        'keyed.warm_up.jit': '… share of the compilers at the end of the warm-up, %',
        'idle.memory': '**10,000 idle clients**: resident memory, MiB',
        'idle.empty': '… before they connect',
    })),
    'storms': Section(180, [f'{PUSH} --only storm --warm 0 --rounds 3'], Comparison(beside(CENTRIFUGO), {
        'storm.first.all_live': '**The first storm**: ms until all are live',
        'storm.later.all_live': '**Later storms**: ms until all are live',
        'storm.later.cpu': '… CPU for a client, µs',
        'storm.later.memory': '… resident memory, MiB',
    })),
    'handshakes': Section(40, [f'{PUSH} --only handshakes --rounds 4'], Comparison(beside(CENTRIFUGO), {
        'handshakes.first.cpu': 'CPU for each of the first thousand, µs',
        'handshakes.later.cpu': '… of later thousands',
        'handshakes.later.cpu_without_jit': '… without the JIT compiler',
    })),
    'java-client': Section(200, [
        f'{BENCH} --peer none --only clients --scale 0.5 --rounds 3 --disturbed 100',
    ], ClientComparison({
        'write.rate': '**Write 100 bytes**: records a second',
        'write.cpu': '… CPU for a record, µs',
        'paced.cpu': '… the same at 20,000 sends a second',
        'read.rate': '**Read 100 bytes**: records a second',
        'read.cpu': '… CPU for a record, µs',
        'members_100.cpu': '**100 idle members of a group**: CPU, ms a second',
        'members_100.heap': '… heap, MiB',
    })),
    'processing': Section(60, ['bench/processing/run'], processing_table),
    'one-node': Section(480, [
        f'{BOTH} --only bulk,services,quiet,memory --scale 0.5 --warm 8 --settle 30 --rounds 6',
    ], Comparison(beside(KAFKA, DURABLE), {
        'bulk.cpu_without_jit': '`bulk`: CPU seconds for a GB',
        'services.cpu_without_jit': '`services`: CPU for a record, µs',
        **{name: title if title.startswith('…') else '`quiet`: ' + title for name, title in LATENCY.items()},
        'memory.resident': 'resident memory after these, MiB',
    })),
    'three-nodes': Section(300, [
        f'{BOTH} --peer tailrace-unsynced --nodes 3 --only flood,bulk,memory --scale 0.5 --warm 4 --rounds 4',
    ], Comparison([*beside(KAFKA, DURABLE), UNSYNCED, (UNSYNCED, KAFKA)], {
        'flood.acknowledged': '`flood`: acknowledged MB/s',
        'flood.cpu_without_jit': '… CPU for a record of 100 KB, µs',
        'bulk.cpu_without_jit': '`bulk`: CPU seconds for a GB',
        'memory.resident': 'resident memory of all nodes, MiB',
    })),
    # The compilers of nine nodes would leave two slow cores no idle time.
    'latency': Section(250, [
        f'{BENCH} --peer kafka --nodes 3 --only quiet --scale 0.1 --warm 18 --settle 60 --rounds 8',
    ], Comparison(beside(KAFKA), LATENCY)),
    'cold': Section(200, [f'{BENCH} --peer kafka --nodes 3 --only cold --scale 0.5 --rounds 2'], Comparison(beside(KAFKA), {
        'cold.start': 'seconds until the cluster has formed',
        'cold.first.acknowledged': 'acknowledged MB/s in the first turn',
        'cold.second.acknowledged': '… the second',
        'cold.third.acknowledged': '… the third',
        'cold.fourth.acknowledged': '… the fourth',
    })),
    'start': Section(50, [f'{BENCH} --peer kafka --only start --rounds 3 --disturbed 100'], Comparison(beside(KAFKA), {
        'start.empty.wall': 'seconds until the first response',
        'start.empty.cpu': '… CPU seconds, with the JIT compiler',
        'start.empty.resident': '… resident memory, MiB',
    })),
    'cloud-disk': Section(150, [
        f'{BENCH} --peer kafka --disk cloud --only bytes.25,flood --warm 1 --rounds 2',
        f'{BENCH} --peer kafka --disk cloud --only quiet --scale 0.2 --warm 10 --settle 30 --rounds 6',
    ], Comparison(beside(KAFKA), {
        'bytes.25.device_bytes': '**Small batches** (`bytes.25`): device bytes for a byte',
        'bytes.25.disk_operations': '… disk operations for a record',
        'flood.device_bytes': '**Large batches** (`flood`): device bytes for a byte',
        'flood.synced': '… MB/s until all is on disk',
        'quiet.device_bytes': '**Single records** (`quiet`): device bytes for a byte',
        'quiet.disk_operations': '… disk operations for a record',
        'quiet.ack.p50': '… acknowledgement p50, ms',
        'quiet.all.ack.p99': '… p99 of all rounds',
        'quiet.idle_cpu': '… idle CPU, %',
    }), needs_root=True),
    # These come last, because Maven may pack the jar again, which outdates the class archive.
    'failover': Section(130, ['bin/chaos failover --times 5'], failover_table),
    'sick-machine': Section(170, ['bin/chaos sick --faults silent,hung-disk --targets controller'], sick_table, needs_root=True),
}


def is_bench(command):
    return command.startswith('bin/tailrace bench')


def prints_json(command):
    return is_bench(command) and command != FEATURES


def current_build():
    """Names the commit and its local changes. Pages and this script do not count, so that they can change between calls."""
    def git(*words):
        return subprocess.check_output(['git', *words, '--', '.', ':!*.md', ':!bench/tables*.py'], cwd=HOME)

    changes = git('diff', 'HEAD')
    commit = 'commit ' + git('log', '-1', '--format=%h', '--abbrev=12').decode().strip()
    return commit + (f' with changes {hashlib.sha256(changes).hexdigest()[:8]}' if changes else '')


def check_needs(name):
    if SECTIONS[name].needs_root and os.geteuid() != 0:
        raise Failure(f'{name} needs root')
    for variable in re.findall(r'\$(\w+)', ' '.join(SECTIONS[name].commands)):
        if not os.environ.get(variable) or not os.access(HOME / os.environ[variable], os.X_OK):
            raise Failure(f'{name} needs the absolute path of a program in {variable}')


def run(command, log):
    """Returns the command's standard output, and appends both outputs to the log."""
    with log.open('a', encoding='utf-8') as file:
        print('$', command, file=file, flush=True)
        words = [os.path.expandvars(it) for it in shlex.split(command)]
        with subprocess.Popen(words, cwd=HOME, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=file) as process:
            # Unlike subprocess.run, this does not kill the command after Ctrl-C, so it can remove its nodes and disks.
            output = process.stdout.read().decode(errors='replace')
        file.write(output)
    if process.returncode != 0:
        raise Failure(f'{command} has ended with code {process.returncode}; see {log}')
    return output


def result_of(name, build, folder):
    """Returns the saved result of this build, machine and commands, or else measures one. Only a valid one is saved."""
    section, file, log = SECTIONS[name], folder / f'{name}.json', folder / f'{name}.log'
    origin = {'build': build, 'machine': [*os.uname(), os.cpu_count()], 'commands': section.commands}
    if file.exists() and (saved := json.loads(file.read_text()))['origin'] == origin:
        return saved
    print(f'{name} takes about {section.seconds} s …', file=sys.stderr)
    began = time.monotonic()
    log.unlink(missing_ok=True)
    if any(map(is_bench, section.commands)):
        run('bin/tailrace warm-up', log)
    outputs = [run(it + ' --json' if prints_json(it) else it, log) for it in section.commands]
    if current_build() != build:
        raise Failure('the sources have changed during the run')
    section.table(outputs)
    result = {'origin': origin, 'date': str(datetime.date.today()), 'outputs': outputs}
    file.write_text(json.dumps(result))
    print(f'{name} took {time.monotonic() - began:.0f} s', file=sys.stderr)
    return result


def conditions(build, results):
    facts = {'build': build, 'date': ', '.join(sorted({it['date'] for it in results}))}
    for result in results:
        for command, output in zip(result['origin']['commands'], result['outputs']):
            for key, fact in json.loads(output)['facts'].items() if prints_json(command) else ():
                if key == 'machine' and facts.get(key, fact) != fact:
                    raise Failure(f'the results are from "{facts[key]}" and "{fact}"; delete the older ones')
                if key in ('machine', 'cores', CENTRIFUGO, NATS) or key.startswith(KAFKA) or key == 'disk' and '--disk' not in command:
                    facts.setdefault(key, fact.split('. ')[0])
    return markdown(['', ''], facts.items())


def fill(page, blocks):
    """Replaces the text between each `<!-- NAME -->` and the next `<!-- end -->`."""
    for name, block in blocks.items():
        places = list(re.finditer(rf'<!-- {name} -->((?:(?!<!--).)*)<!-- end -->', page, re.DOTALL))
        if len(places) != 1:
            raise Failure(f'the page must have "<!-- {name} -->" once, followed by "<!-- end -->"')
        page = f'{page[:places[0].start(1)]}\n\n{block}\n\n{page[places[0].end(1):]}'
    return page


def main(arguments):
    parser = argparse.ArgumentParser(description=__doc__)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument('--only', nargs='+', choices=SECTIONS, default=SECTIONS, metavar='SECTION', help='of ' + ', '.join(SECTIONS))
    choice.add_argument('--into', type=Path, metavar='PAGE', help='also replace the tables of this page, if all sections succeed')
    parser.add_argument('--results', type=Path, default=HOME / 'target/benchmarks', metavar='FOLDER',
                        help='keeps results and logs (default: target/benchmarks)')
    options = parser.parse_args(arguments)
    names = [it for it in SECTIONS if it in options.only]
    for name in names:
        check_needs(name)
    if options.into:
        fill(options.into.read_text('utf-8'), dict.fromkeys(['conditions', *names], ''))
    options.results.mkdir(parents=True, exist_ok=True)

    build, results, blocks = current_build(), [], {}
    for name in names:
        try:
            results.append(result_of(name, build, options.results))
            commands = ''.join(f'    {it}\n' for it in SECTIONS[name].commands)
            blocks[name] = commands + '\n' + SECTIONS[name].table(results[-1]['outputs'])
        except (Failure, json.JSONDecodeError) as failure:
            print(f'{name} has failed: {failure}', file=sys.stderr)
    blocks = {'conditions': conditions(build, results), **blocks}
    print('\n\n'.join(f'## {name}\n\n{block}' for name, block in blocks.items()))
    if missing := [it for it in names if it not in blocks]:
        raise Failure('these sections are missing: ' + ', '.join(missing))
    if options.into:
        options.into.write_text(fill(options.into.read_text('utf-8'), blocks), 'utf-8')


if __name__ == '__main__':
    try:
        main(sys.argv[1:])
    except (Failure, OSError) as error:
        sys.exit(f'tables: {error}')
