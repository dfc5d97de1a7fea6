"""The medians that the manual quotes from the benchmarks."""

import unittest

from tests.bench import median


class Medians(unittest.TestCase):
    def test_each_figure_has_its_own_median(self):
        row = "Kafka 4.4.0\n| history-12 | MirrorMaker 2 | {} records/s, p99 {} ms | version 4.3.1 | {} |"
        runs = [row.format("900", 7, "0.50"), row.format("10,000", 5, "0.25"), row.format("1,200", 60, "12.00")]
        self.assertEqual(median.combine(runs), [row.format("1,200", 7, "0.50").splitlines()[1]])

    def test_rows_with_the_same_text_are_matched_in_order(self):
        runs = [f"| a | b | {first} s |\n| a | b | {second} s |" for first, second in ((1, 30), (2, 10), (3, 20))]
        self.assertEqual(median.combine(runs), ["| a | b | 2 s |", "| a | b | 20 s |"])

    def test_a_failed_run_is_not_hidden(self):
        runs = ["| a | b | 1 s |", "| a | b | FAILED |", "| a | b | 1 s |"]
        self.assertEqual(median.combine(runs), ["| a | b | 1 s | in 2 of 3 runs", "| a | b | FAILED | in 1 of 3 runs"])


if __name__ == "__main__":
    unittest.main()
