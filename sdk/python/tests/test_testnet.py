"""The testnet's messages in a notebook."""

import unittest

from althing_node.testnet import _with_arguments


class Advice(unittest.TestCase):
    def test_names_arguments_instead_of_flags(self):
        self.assertEqual(_with_arguments("If so, pass --person member."), 'If so, pass person="member".')
        both = "Pass --person id. To protect single rows, pass --no-person. In a schema, write `person: id`."
        restated = 'Pass person="id". To protect single rows, pass person=False. In a schema, write `person: id`.'
        self.assertEqual(_with_arguments(both), restated)
        self.assertEqual(_with_arguments("Pass --person 'Ann'\\''s id'."), 'Pass person="Ann\'s id".')
        self.assertEqual(_with_arguments("Pass --accept or --accept-keys."), "Pass accept=True or --accept-keys.")
        self.assertEqual(_with_arguments("Then pass --site-column."), "Then pass `site_column`.")

    def test_converts_a_column_instead_of_stating_its_format(self):
        self.assertIn("to_datetime", _with_arguments("State it with --date-format."))
