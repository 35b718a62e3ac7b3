"""Plays a node with one participant in the adapter's process.

local_node.py PATH ROUNDS ARGUMENTS...   runs a job or a script, and writes althing.json in the form of reference.py
"""

import json
import sys
from pathlib import Path
from unittest import mock

import numpy
from althing_node.flare import script
from althing_node.interruption import Interrupted, Interruption


def requests(rounds, trained=None, job="job-1"):
    """The requests of a job, as (job, kind, server-round, rounds). It stops early after `trained` rounds."""
    training = [(job, "train", number, rounds) for number in range(1, 1 + (trained or rounds))]
    return training if trained else [*training, (job, "evaluate", rounds, rounds)]


class LocalNode:
    """With `earlier`, it continues from that node's model and memory, as after a restart of the process."""

    def __init__(self, requests, earlier=None):
        self.requests = requests
        self.client = self.failure = self.interruption = None
        self.parameters, self.memory = (earlier.parameters, earlier.memory) if earlier else (None, {})
        self.answers = []

    def run(
        self,
        folder,
        arguments=(),
        model="model:Net",
        repeats=1,
        waived=(),
        script_path="client.py",
        directory=None,
        site="site-2",
        added=(),
    ):
        """`repeats` is how often each request is sent."""
        self._repeats = repeats
        with mock.patch.object(script, "serve", self._serve):
            path = folder / script_path
            named = script.Script(path, path if path.is_dir() else path.parent, arguments, model, site, waived, added)
            script.serve_script("name", named, directory)
        return self

    def _serve(self, name, client, digests, directory, answers):
        self.client = client
        self.parameters = client.read().copy() if self.parameters is None else self.parameters
        self.training = client.flare["job"]["training"]
        bounds = self.training.get("metrics", {})
        metrics = [{"name": name, "low": low, "high": high} for name, (low, high) in bounds.items()]
        for job, kind, number, rounds in self.requests:
            facts = {"job": job, "kind": kind, "rounds": rounds, "config": {"server-round": number}, "metrics": metrics}
            if (job, number) != (self.requests[0][0], 1) and number == 1 and kind == "train":
                self.memory = {}
            self.interruption = Interruption()
            try:
                said, arrays = self._ask(facts)
                if said.get("stops"):
                    break
                assert ("values" in arrays) == (kind == "train")
                self.answers.append(said)
                self._apply(facts, said, arrays.get("values"))
            except Interrupted:
                continue
            except BaseException as error:
                self.failure = error
                raise
        answers.answer({"kind": "finished"}, {"parameters": self.parameters})

    def _ask(self, facts, **arrays):
        # As the node's are.
        self.parameters.flags.writeable = False
        for _ in range(self._repeats):
            given = {"parameters": self.parameters, **self.memory, **arrays}
            answer = self.client.answer_until(self.interruption, facts, given)
        return answer

    def _apply(self, facts, said, update):
        if update is None:
            return
        if "serverStep" not in self.training:
            self.parameters = self.parameters + update
            return
        means = [{"name": key[7:], "value": value} for key, value in said.items() if key.startswith("metric:")]
        step = {**facts, "kind": "step", "log": [{"weight": said["weight"], "means": means}]}
        _, arrays = self._ask(step, update=update)
        assert len(arrays["memory"]) == self.training["serverStep"]["memory"]
        self.parameters, self.memory = arrays["values"], {"memory": arrays["memory"].view(numpy.float32)}

    def said(self, fact):
        return [answer.get(fact) for answer in self.answers]


if __name__ == "__main__":
    path, rounds, *arguments = sys.argv[1:]
    node = LocalNode(requests(int(rounds))).run(Path(path), arguments, None, script_path="", site="site-1")
    # Only rank 0 has attached.
    if node.client is not None:
        tensors = {name: one.flatten().tolist() for name, one in node.client._params.split(node.parameters).items()}
        metrics = [{key[7:]: one for key, one in said.items() if key.startswith("metric:")} for said in node.answers]
        result = {"tensors": tensors, "metrics": metrics, "steps": node.said("weight")}
        Path("althing.json").write_text(json.dumps(result))
