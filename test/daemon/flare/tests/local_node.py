"""Plays a node with one participant in the adapter's process.

local_node.py FOLDER ROUNDS   runs the folder's client.py, and writes althing.json in the form of reference.py
"""

import json
import sys
from pathlib import Path
from unittest import mock

from althing_node.flare import script
from althing_node.interruption import Interrupted, Interruption


def requests(rounds, trained=None, job="job-1"):
    """The requests of a job, as (job, kind, server-round, rounds). It stops early after `trained` rounds."""
    training = [(job, "train", number, rounds) for number in range(1, 1 + (trained or rounds))]
    return training if trained else [*training, (job, "evaluate", rounds, rounds)]


class LocalNode:
    def __init__(self, requests):
        self.requests = requests
        self.client = self.parameters = self.failure = self.interruption = None
        self.answers = []

    def run(
        self, folder, arguments=(), model="model:Net", repeats=1, waived=(), script_path="client.py", directory=None
    ):
        """`repeats` is how often each request is sent."""
        self._repeats = repeats
        with mock.patch.object(script, "serve", self._serve):
            path = folder / script_path
            script.serve_script("name", script.Script(path, path.parent, arguments, model, "site-2", waived), directory)
        return self

    def _serve(self, name, client, digests, directory, answers):
        self.client, self.parameters = client, client.read().copy()
        bounds = client.flare["job"]["training"].get("metrics", {})
        metrics = [{"name": name, "low": low, "high": high} for name, (low, high) in bounds.items()]
        for job, kind, number, rounds in self.requests:
            facts = {"job": job, "kind": kind, "rounds": rounds, "config": {"server-round": number}, "metrics": metrics}
            # As the node's are.
            self.parameters.flags.writeable = False
            self.interruption = Interruption()
            try:
                for _ in range(self._repeats):
                    said, arrays = answers.answer_until(self.interruption, facts, {"parameters": self.parameters})
            except Interrupted:
                continue
            except BaseException as error:
                self.failure = error
                raise
            assert ("values" in arrays) == (kind == "train")
            self.answers.append(said)
            self.parameters = self.parameters + arrays.get("values", 0)
        answers.answer({"kind": "finished"}, {"parameters": self.parameters})

    def said(self, fact):
        return [answer.get(fact) for answer in self.answers]


if __name__ == "__main__":
    node = LocalNode(requests(int(sys.argv[2]))).run(Path(sys.argv[1]))
    tensors = {name: one.flatten().tolist() for name, one in node.client._params.params(node.parameters).items()}
    metrics = [{"val_loss": value} for value in node.said("metric:val_loss")]
    Path("althing.json").write_text(json.dumps({"tensors": tensors, "metrics": metrics, "steps": node.said("weight")}))
