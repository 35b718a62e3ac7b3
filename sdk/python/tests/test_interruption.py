"""Stops work in the main thread and in others."""

import contextlib
import signal
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from althing_node import interruption
from althing_node.interruption import Interrupted, Interruption


class Interruptions(unittest.TestCase):
    def setUp(self):
        self.interruption = Interruption()

    def work_forever(self):
        self.interruption.request()
        while True:
            with contextlib.suppress(Exception):
                time.sleep(0.001)

    def test_wakes_the_main_thread_and_restores_the_signal(self):
        before = signal.getsignal(signal.SIGURG)
        with self.assertRaises(Interrupted):
            self.interruption.run(lambda: (self.interruption.request(), threading.Event().wait()))
        self.assertEqual(signal.getsignal(signal.SIGURG), before)

    def test_stops_another_thread(self):
        with ThreadPoolExecutor(1) as pool:
            self.assertIsInstance(pool.submit(self.interruption.run, self.work_forever).exception(), Interrupted)

    def test_starts_no_work_after_a_request(self):
        self.assertEqual(self.interruption.run(lambda: 3), 3)
        self.interruption.request()
        self.assertRaises(Interrupted, self.interruption.run, self.fail)

    def test_repeats_if_the_code_catches_everything(self):
        def work():
            with contextlib.suppress(BaseException):
                self.work_forever()
            self.work_forever()

        with mock.patch.object(interruption, "REPEAT_SECONDS", 0.1), self.assertRaises(Interrupted):
            self.interruption.run(work)

    def test_lets_a_context_manager_restore_its_state(self):
        restored = []

        @contextlib.contextmanager
        def temporary_state():
            yield
            self.interruption.request()
            time.sleep(4 * interruption.RETRY_SECONDS)
            restored.append(True)

        def work():
            with temporary_state():
                pass
            self.work_forever()

        self.assertRaises(Interrupted, self.interruption.run, work)
        self.assertEqual(restored, [True])
