"""Never finishes a round of a job with 100 rounds. In any other job, it counts its passes."""

import threading

import nvflare.client as flare

flare.init()
passes = 0
while flare.is_running():
    received = flare.receive()
    if received.total_rounds == 100:
        print("waits", flush=True)
        threading.Event().wait()
    passes += 1
    flare.send(flare.FLModel(params=received.params, metrics={"passes": passes}))
print(f"has trained {passes} times")
