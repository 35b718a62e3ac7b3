"""Parses the format of FLARE's configuration files."""

import json
import unittest

from althing_node.flare.job.hocon import parse_hocon


class Hocon(unittest.TestCase):
    def test_hocon(self):
        document = {"a": [1, -2.5e3, True, None, {"b": 'é\n"#//'}], "c.d": {}}
        self.assertEqual(parse_hocon(json.dumps(document, indent=1)), document)
        text = 'a.b = 1\na { c: two words # no\n d = """x"y""" }\nu = grpc://h:1\nl = [1]\nl += "2"'
        expected = {"a": {"b": 1, "c": "two words", "d": 'x"y'}, "u": "grpc://h:1", "l": [1, "2"]}
        self.assertEqual(parse_hocon(text), expected)
        for broken in ("{", "a", "a = [1", "a = 1 }", "{} {}", 'a = "b', "a = [1] [2]", "a = ${b} { c = 1 }"):
            with self.subTest(broken), self.assertRaises(ValueError):
                parse_hocon(broken)
