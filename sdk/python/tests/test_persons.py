"""Person IDs, their digests, and the rows that a request draws."""

import unittest
import uuid

import numpy
from althing_node.persons import Persons

FIRST = numpy.array([0])


class TestPersons(unittest.TestCase):
    def test_an_id_has_one_digest_whatever_its_type(self):
        spellings = [17, numpy.int32(17), numpy.uint64(17), numpy.array(17), 17.0, "17", " 17\n", numpy.str_("17"), "017", "17.0"]
        # printf 'althing/person-id/1\00017' | sha256sum, as in the tests of the node and the R package.
        self.assertEqual([one.hex() for one in Persons(spellings, 10).digests], ["64499fd8c104ad71390af2b4e695545faab5be1f9e8bd42c3c184e6b3af7478d"])
        self.assertEqual(len(Persons(["é", "e\u0301"], 2)), 1)
        self.assertEqual(len(Persons(["1", "1.000", "a", "A", "A1", "A01", 2**63, 2**63 + 1], 8)), 8)
        one = uuid.UUID(int=0xABC)
        self.assertEqual(len(Persons([one, str(one).upper(), 0, "000"], 4)), 2)

    def test_digests_ignore_the_number_and_order_of_rows(self):
        self.assertEqual(Persons(numpy.array([3, 1, 2]), 3).digests, Persons(["2", "2", "1", "3", "1"], 5).digests)

    def test_refuses_ids_that_are_missing_or_inexact_without_quoting_them(self):
        for value in (None, numpy.nan, "", " ", "nan", "N/A", "Unknown", "?", numpy.datetime64("NaT")):
            with self.assertRaisesRegex(ValueError, "^The row at index 1 has no person ID"):
                Persons([1, value], 2)
        for value in (7.5, 2.0**53, numpy.float32(7), True, (7, 8), numpy.inf):
            with self.assertRaisesRegex(ValueError, r"^The person ID at index 1 \(\w+\) is not an exact"):
                Persons([2.0**53 - 1, value], 2)
        with self.assertRaisesRegex(ValueError, "index 1 is in scientific notation"):
            Persons(["1E5", "1e+05"], 2)
        for ids in ([1], "ab", {1, 2}, numpy.zeros((2, 1))):
            with self.assertRaisesRegex(ValueError, "each of the 2 rows"):
                Persons(ids, 2)

    def test_draws_rows_uniformly_and_once_per_request(self):
        persons = Persons(["a"] * 5, 5)
        drawn = numpy.zeros(5)
        for _ in range(2000):
            persons.begin(2, is_steady=False)
            rows = persons.rows_of(FIRST)
            self.assertEqual(len(set(rows)), 2)
            self.assertEqual(persons.rows_of(FIRST).tolist(), rows.tolist())
            drawn[rows] += 1
        # Seven standard deviations.
        numpy.testing.assert_allclose(drawn, 800, atol=154)
        for max_rows in (5, None):
            persons.begin(max_rows, is_steady=False)
            self.assertEqual(persons.rows_of(FIRST).tolist(), [0, 1, 2, 3, 4])

    def test_steady_requests_draw_the_same_rows_whoever_else_is_asked_about(self):
        persons = Persons(numpy.arange(2000) % 2, 2000)
        persons.begin(8, is_steady=True)
        together = persons.rows_of(numpy.array([1, 0]))
        persons.begin(8, is_steady=True)
        self.assertEqual(persons.rows_of(FIRST).tolist(), together[8:].tolist())


if __name__ == "__main__":
    unittest.main()
