"""A node may refuse a call, and close the connection, before the request's body is sent."""

import socket
import tempfile
import threading
import unittest

from althing_node import AlthingError, connect

REFUSAL = b'{"code": "rpc.forbidden", "detail": "This role may not call it."}'


class EarlyClose(unittest.TestCase):
    def code_after(self, answer):
        with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as server:
            server.bind(f"{folder}/rpc.sock")
            server.listen()

            def refuse():
                with server.accept()[0] as client:
                    client.recv(1)
                    client.sendall(answer)

            threading.Thread(target=refuse, daemon=True).start()
            with self.assertRaises(AlthingError) as raised:
                # It is too long for the socket's buffer, so sending fails.
                connect(folder, token="token").call("job.curve", job="0" * 2**24)
        return raised.exception.code

    def test_reports_the_refusal(self):
        answer = b"HTTP/1.1 403 Forbidden\r\ncontent-length: %d\r\n\r\n%b" % (len(REFUSAL), REFUSAL)
        self.assertEqual(self.code_after(answer), "rpc.forbidden")

    def test_reports_a_node_that_does_not_answer(self):
        self.assertEqual(self.code_after(b""), "node.unreachable")

    def test_reports_an_answer_that_is_cut_short(self):
        for status in (200, 403):
            answer = b"HTTP/1.1 %d \r\ncontent-length: %d\r\n\r\n%b" % (status, len(REFUSAL), REFUSAL[:-5])
            self.assertEqual(self.code_after(answer), "node.unreachable")

    def test_reports_a_broken_status_line(self):
        self.assertEqual(self.code_after(b"HTTP/1.1\r\n"), "node.unreachable")
