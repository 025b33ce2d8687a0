# SPDX-License-Identifier: Apache-2.0
"""Tests tables.py without measuring: python3 -B bench/tables_test.py"""
import json
import tempfile
import unittest
from pathlib import Path
from unittest.mock import patch

import tables
from tables import Failure

SICK = '''\
   12 s  silent, controller (node 1)
   90 s  | fault | new leader | producer | reactive producer | default producer | all clients | notes |
   90 s  | silent, controller (node 1) | 1.0 s | 3.0 s | 2.0 s | 30.0 s | 4.0 s |  |
   90 s  | hung-disk, controller (node 2) | 5.0 s | 7.0 s | 6.0 s | - | 8.0 s | a note |
'''
PAGE = 'Prose\n<!-- conditions --><!-- end -->\n<!-- one -->old<!-- end -->\nMore\n<!-- two -->old<!-- end -->\n'


def latency_table(changes):
    samples = {'quiet.ack.p50': ([1, 30, 8], [2, 10, 4]), 'quiet.idle_cpu': ([50], [50]), **changes}
    measures = [{'name': name, 'unit': '', 'Tailrace': {'samples': ours}, 'Apache Kafka 4.4.0': {'samples': theirs}}
                for name, (ours, theirs) in samples.items()]
    return tables.Comparison(tables.beside(tables.KAFKA), {'quiet.ack.p50': 'p50'})([json.dumps({'measures': measures})])


class RenderingTest(unittest.TestCase):
    def test_a_ratio_pairs_the_rounds(self):
        self.assertEqual(latency_table({}).splitlines(), [
            '|  | Tailrace | Apache Kafka | ratio to Apache Kafka |',
            '|---|---|---|---|',
            '| p50 | 8.00 | 4.00 | 2.00 (0.50 to 3.00) |',
        ])

    def test_a_ratio_of_two_other_sides_names_both(self):
        table = tables.Comparison([*tables.beside(tables.KAFKA), (tables.UNSYNCED, tables.KAFKA)], {})
        self.assertEqual(table(['{"measures": []}']).splitlines()[0],
                         '|  | Tailrace | Apache Kafka | ratio to Apache Kafka | unsynced Tailrace ÷ Apache Kafka |')

    def test_invalid_figures_fail(self):
        for changes, message in [
            ({'quiet.idle_cpu': ([50], [5])}, 'only 5 % of the CPU idle on Apache Kafka'),
            ({'quiet.ack.p50': ([1], [])}, 'Apache Kafka has no figure'),
            ({'quiet.ack.p50': (['NaN'], [1])}, 'Tailrace has no figure'),
            ({'flood.all.failed': ([1], [0])}, 'Tailrace has failed records'),
        ]:
            self.assertRaisesRegex(Failure, message, latency_table, changes)

    def test_each_section_fails_if_its_command_skips_the_work(self):
        for section in tables.SECTIONS.values():
            self.assertRaises(Failure, section.table, ['{"measures": []}'])

    def test_the_times_of_faults_are_found_amid_other_lines(self):
        self.assertIn("| Kafka's producer writes, with its defaults | 30.0 s | after the repair |", tables.sick_table([SICK]))
        self.assertRaises(Failure, tables.sick_table, [SICK.replace('30.0 s', '-')])
        self.assertIn('| a record read | 0.44 | 0.70 |', tables.failover_table([
            'failover by kill -9: time without an acknowledgement n=5 p50=400 ms p99=500 ms max=500 ms;'
            ' without a record read n=5 p50=440 ms p99=600 ms max=700 ms']))


class RunTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.folder / 'page.md'
        self.page.write_text(PAGE)

    def run_with(self, second_command, build='a'):
        commands = {'one': f'mktemp "{self.folder}/ran-XXXXXX"', 'two': second_command}
        sections = {name: tables.Section(0, [it], ''.join) for name, it in commands.items()}
        with patch.multiple(tables, SECTIONS=sections, current_build=lambda: build):
            tables.main(['--results', str(self.folder), '--into', str(self.page)])

    def runs(self):
        return len(list(self.folder.glob('ran-*')))

    def test_a_failed_section_keeps_the_page_and_is_repeated_alone(self):
        self.assertRaisesRegex(Failure, 'missing: two', self.run_with, 'false')
        self.assertEqual(self.page.read_text(), PAGE)

        self.run_with('printf new')

        self.assertEqual(self.runs(), 1)
        self.assertIn('More\n<!-- two -->\n\n    printf new\n\nnew\n\n<!-- end -->\n', self.page.read_text())

    def test_results_of_another_build_are_not_used(self):
        self.run_with('true')
        self.run_with('true', build='b')

        self.assertEqual(self.runs(), 2)

    def test_a_missing_program_or_marker_fails_before_any_measurement(self):
        self.assertRaisesRegex(Failure, 'NO_SUCH_PEER', self.run_with, 'echo $NO_SUCH_PEER')
        self.page.write_text(PAGE.replace('old<!-- end -->', '', 1))
        self.assertRaisesRegex(Failure, '<!-- one -->', self.run_with, 'true')

        self.assertEqual(self.runs(), 0)


if __name__ == '__main__':
    unittest.main(buffer=True)
