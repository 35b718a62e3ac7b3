/** Tells in `workerData` how far it has loaded: 1, and after the test has set 2, 3. */
import { workerData } from "node:worker_threads";

const stage = workerData as Int32Array;
Atomics.store(stage, 0, 1);
Atomics.notify(stage, 0);
Atomics.wait(stage, 0, 1);
await import("./echoWorker.ts");
Atomics.store(stage, 0, 3);
