/** Worker thread that runs a sweep's trials on records in shared memory. */
import { workerData } from "node:worker_threads";
import type { TrialResult } from "#src/analysis/sweeps/sweep.ts";
import { TrialMeter, type TrialTask } from "#src/analysis/sweeps/trialMeter.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { serveTasks } from "../../workers/serveTasks.ts";

const meter = new TrialMeter(workerData as Dataset);

serveTasks<TrialTask, TrialResult>(async (task) => ({ result: await meter.measure(task) }));
