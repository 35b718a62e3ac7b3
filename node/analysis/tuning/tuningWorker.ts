/** Worker thread that calibrates and runs differentially private hyperparameter tuning. */

import { planTuning, rehearse, runTuning } from "#src/techniques/training/tuning.ts";
import { serveTasks } from "../../workers/serveTasks.ts";
import type { TuningResult, TuningTask } from "./tuningTasks.ts";

async function run(task: TuningTask): Promise<TuningResult> {
	if (task.kind === "plan") return { kind: "plan", plan: planTuning(task.spec, task.tuning, task.rows) };
	const { plan, records } = task;
	const options = { threads: 1 };
	if (task.kind === "rehearse") return { kind: "rehearse", tookMs: await rehearse(plan, records, options) };
	return { kind: "run", tuned: await runTuning(plan, records, options) };
}

serveTasks<TuningTask, TuningResult>(async (task) => ({ result: await run(task) }));
