"""A process that trains, against a socket that goes away as a node's does when it is started again."""

import socketserver
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from unittest import mock

import althing_node as althing
import numpy
from althing_node import trainer
from althing_node.models import read_safetensors

PARAMETERS = numpy.arange(3, dtype=numpy.float32)


class Sum:
    """A model whose gradient of a record is its number."""

    layout = [("weights", [3])]
    base = "00" * 32

    def __init__(self):
        self.weights = numpy.zeros(3, numpy.float32)
        self.while_working = lambda: None

    def read(self):
        return self.weights

    def write(self, parameters):
        self.weights = parameters

    def gradient_sum(self, records):
        self.while_working()
        return numpy.full(3, records.sum(), numpy.float32)


class Node(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    """What a node says to a trainer: each answer in turn, as status, headers and body. Keeps what it was told."""

    daemon_threads = True

    def __init__(self, folder, answers):
        self.told, self.reports, self.progress = [], [], []
        node = self

        class Requests(BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["content-length"]))
                what = self.path.removeprefix("/trainers/sums/")
                if what.startswith("progress/"):
                    node.reports.append(what)
                    status, headers, answer = node.progress.pop(0) if node.progress else (204, {}, b"")
                else:
                    node.told.append((what, self.headers["authorization"], body))
                    status, headers, answer = node.answers.pop(0)
                self.send_response(status)
                for name, value in {**headers, "content-length": len(answer)}.items():
                    self.send_header(name, str(value))
                self.end_headers()
                if answer:
                    self.wfile.write(answer)

            def address_string(self):
                return "trainer"

            def log_message(self, *_):
                pass

        self.answers = answers
        super().__init__(str(folder / "trainer.sock"), Requests)
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()
        Path(self.server_address).unlink()


def asked(place, kind, **facts):
    arrays = {"parameters": PARAMETERS, "records": numpy.array([2, 5], numpy.uint32)}
    body = b"".join(bytes(piece) for piece in trainer.pack({"kind": kind, "job": "one", **facts}, arrays))
    return 200, {"althing-question": place, "althing-session": "s"}, body


def refused(status, code):
    return status, {}, b'{"detail": "refused", "code": "%s"}' % code.encode()


class TestTrainer(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / "trainers").mkdir()
        self.write_token("first")
        patched = mock.patch.object(trainer, "AGAIN_SECONDS", 0.02)
        patched.start()
        self.addCleanup(patched.stop)

    def write_token(self, token):
        (self.folder / "trainers" / "sums.token").write_text(f"{token}\n")

    def serve(self, model):
        trainer.serve("sums", model, [trainer.digest(b"record")], self.folder)

    def test_goes_on_with_the_open_question_after_a_restart_of_the_node(self):
        model = Sum()
        nodes = [Node(self.folder, [asked(7, "gradientSum")])]

        def restart():
            nodes[0].stop()
            self.write_token("second")
            answers = [asked(1, "gradientSum"), asked(2, "finished"), (204, {}, b"")]
            threading.Timer(0.1, lambda: nodes.append(Node(self.folder, answers))).start()
            model.while_working = lambda: None

        model.while_working = restart
        with self.assertLogs("althing_node", "WARNING"):
            self.serve(model)
        before, after = nodes
        after.stop()
        # The answer to the node's earlier question 7 is none to another one of the new node's.
        self.assertEqual([what for what, *_ in after.told], ["attach", "answer/1", "answer/2"])
        self.assertEqual({token for _, token, _ in after.told}, {"Bearer second"})
        facts, arrays = read_safetensors(after.told[0][2])
        self.assertEqual(facts["jobs"], '["one"]')
        # What was trained on records since is nothing for a job to start from.
        numpy.testing.assert_array_equal(arrays["parameters"], numpy.zeros(3))
        numpy.testing.assert_array_equal(read_safetensors(after.told[1][2])[1]["values"], [7, 7, 7])
        numpy.testing.assert_array_equal(model.read(), PARAMETERS)

    def test_clips_by_layer_where_the_job_asks_for_it_and_the_model_can(self):
        class Layers(Sum):
            layout = [("a.weight", [2]), ("b.weight", [1])]

            def clipped_sum_by_layer(self, records, norms):
                return numpy.array([norms["a"], 0, norms["b"]], numpy.float32)

        question = asked(1, "clippedSum", norm=5, norms={"a": 3, "b": 4})
        node = Node(self.folder, [question, asked(2, "finished"), (204, {}, b"")])
        self.addCleanup(node.stop)
        self.serve(Layers())
        self.assertEqual(read_safetensors(node.told[0][2])[0]["layers"], "true")
        numpy.testing.assert_array_equal(read_safetensors(node.told[1][2])[1]["values"], [3, 0, 4])

    def test_says_so_when_it_ends_with_an_error_and_when_no_private_job_is_for_it(self):
        model = Sum()
        model.unclipped = "it has batch normalization"
        model.while_working = lambda: 1 / 0
        node = Node(self.folder, [asked(7, "gradientSum"), (204, {}, b"")])
        self.addCleanup(node.stop)
        with self.assertRaises(ZeroDivisionError):
            self.serve(model)
        self.assertEqual([what for what, *_ in node.told], ["attach", "failed/7"])
        self.assertEqual(read_safetensors(node.told[0][2])[0]["unclipped"], '"it has batch normalization"')

    def test_interrupts_its_work_when_the_job_has_ended_and_serves_the_next(self):
        model = Sum()
        waits = iter([threading.Event().wait, lambda: None])
        model.while_working = lambda: next(waits)()
        ended = (409, {"althing-job-ended": "aborted"}, b"")
        node = Node(self.folder, [asked(7, "gradientSum"), asked(8, "gradientSum"), asked(9, "finished"), (204, {}, b"")])
        # A request that is merely late is not interrupted.
        node.progress = [(409, {}, b""), ended]
        self.addCleanup(node.stop)
        with mock.patch.object(trainer, "PROGRESS_SECONDS", 0.01), self.assertLogs("althing_node", "WARNING") as logs:
            self.serve(model)
        self.assertEqual([what for what, *_ in node.told], ["attach", "next", "answer/8", "answer/9"])
        self.assertEqual(node.reports[:2], ["progress/7/one"] * 2)
        self.assertIn("Job one has ended (aborted)", logs.output[0])

    def test_attaches_again_when_the_node_does_not_know_it(self):
        answers = [(204, {}, b""), refused(409, "trainer.not_attached"), asked(1, "finished"), (204, {}, b"")]
        node = Node(self.folder, answers)
        self.addCleanup(node.stop)
        with self.assertLogs("althing_node", "WARNING"):
            self.serve(Sum())
        self.assertEqual([what for what, *_ in node.told], ["attach", "next", "attach", "answer/1"])

    def test_ends_where_another_process_took_its_place_or_there_is_no_node(self):
        with self.assertRaises(althing.AlthingError) as missing:
            self.serve(Sum())
        self.assertEqual(missing.exception.code, "node.unreachable")
        node = Node(self.folder, [(204, {}, b""), refused(409, "trainer.replaced")])
        self.addCleanup(node.stop)
        with self.assertRaises(althing.AlthingError) as replaced:
            self.serve(Sum())
        self.assertEqual(replaced.exception.code, "trainer.replaced")


if __name__ == "__main__":
    unittest.main()
