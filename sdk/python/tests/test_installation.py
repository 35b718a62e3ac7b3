"""How the package finds the command and the local node."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from althing_node import AlthingError, connect, installation
from althing_node.installation import find_command, find_data_directory


class Installation(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        variables = {"HOME": f"{self.root}/home", "PATH": f"{self.root}/path", "ALTHING_SYSTEM_ROOT": str(self.root)}
        for patch in (
            mock.patch.dict(os.environ, variables, clear=True),
            mock.patch.object(installation, "_USUAL_FOLDERS", ("~/.local/bin",)),
            mock.patch.object(installation, "__file__", f"{self.root}/wheel/sdk/python/src/althing_node/a.py"),
        ):
            patch.start()
            self.addCleanup(patch.stop)

    def create(self, name: str) -> str:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch(0o755)
        return str(path)

    def read_refusal(self, token: str | None = None) -> str:
        with self.assertRaises(AlthingError) as raised:
            connect(token=token).call("node.status")
        return f"{raised.exception.code}: {raised.exception}"

    def test_prefers_each_command_to_those_before_it(self) -> None:
        self.assertIsNone(find_command())
        for name in ("home/.local/bin/althing", "path/althing", "wheel/bin/althing"):
            path = self.create(name)
            self.assertEqual(find_command(), [path])
        os.environ["ALTHING_COMMAND"] = "node 'a b.mjs'"
        self.assertEqual(find_command(), ["node", "a b.mjs"])

    def test_prefers_each_data_directory_to_those_before_it(self) -> None:
        self.assertEqual(find_data_directory(), self.root / "home/.althing")
        for name in ("var/lib/althing", "home/.althing"):
            self.create(f"{name}/node.yaml")
            self.assertEqual(find_data_directory(), self.root / name)
        os.environ["ALTHING_DATA_DIR"] = "~/stated"
        self.assertEqual(find_data_directory(), self.root / "home/stated")
        self.assertEqual(find_data_directory("given"), Path("given"))

    def test_gives_the_remedy_for_each_state_of_the_service(self) -> None:
        self.assertRegex(self.read_refusal(), "^node.no_token: .*run `althing setup`")
        (self.root / "var/lib/althing").mkdir(parents=True)
        self.assertIn("sudo althing setup", self.read_refusal())

        # An ordinary user sees no more than this of a service that is set up.
        self.create("etc/althing/passphrase")
        self.assertRegex(self.read_refusal(), "^node.no_token: .*rpc: .*token create.*url=")
        self.assertRegex(self.read_refusal("token"), "^node.unreachable: .*rpc: .*url=")

        self.create("var/lib/althing/node.yaml")
        self.assertIn("systemctl start", self.read_refusal("token"))
        (self.root / "home/.althing").mkdir(parents=True)
        self.assertIn("pass its data directory", self.read_refusal())
        self.create("home/.althing/node.yaml")
        self.assertIn("`althing start --detach`", self.read_refusal("token"))

    def test_follows_no_link_that_the_service_has_placed(self) -> None:
        self.create("var/lib/althing/node.yaml")
        token = Path(self.create("var/lib/althing/admin.token"))
        self.assertRegex(self.read_refusal(), "^node.unreachable")
        token.unlink()
        token.symlink_to(self.create("secret"))
        self.assertRegex(self.read_refusal(), "^node.no_token: .*symbolic link")

    def test_imports_without_numpy_and_names_it_when_needed(self) -> None:
        source = str(Path(__file__).parents[1] / "src")
        code = f"import sys; sys.path.append({source!r}); import althing_node; althing_node.fetch_weights(None, '')"
        ended = subprocess.run([sys.executable, "-ISB", "-c", code], capture_output=True, text=True, check=False)
        self.assertIn("pip install numpy", ended.stderr.splitlines()[-1])
