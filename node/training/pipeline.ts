/**
 * `althing train FILE`, from the file to the job. Training alone is the case in which nobody else has to agree or measure.
 *
 * | Step    | What it does                                                                                          |
 * |---------|-------------------------------------------------------------------------------------------------------|
 * | read    | Counts the file's cells, or finds its earlier registration, and refuses what would fail later.         |
 * | propose | Makes a schema from the header, the declarations and a charged measurement, and registers the file.    |
 * | agree   | Publishes that schema without its bounds. Each other member names its own file and approves once.      |
 * | measure | Finds, with noise, what the job's settings depend on: the size, and in a federation the bounds.        |
 * | train   | Has the planner choose the job for the epsilon that is left, and submits it.                           |
 * | report  | The client follows the job and exports the model (node/cli/train).                                    |
 *
 * With `exact`, the same steps run without noise: the schema follows from the frequent values, and nothing is measured.
 */
import type { CallContext } from "../api/call.ts";
import type { TrainingProgress } from "../api/jobs/trainings.ts";
import { agree } from "./agree/agree.ts";
import { measureAlone } from "./measure/countQuery.ts";
import { propose } from "./propose/propose.ts";
import { read } from "./read/readFile.ts";
import type { Caller, FileRequest } from "./run.ts";
import type { JointParts } from "./runs/parts.ts";
import type { JointRun } from "./runs/runs.ts";
import { trainAlone, trainTogether } from "./train/submission.ts";

export type Outcome = Pick<TrainingProgress, "started" | "proposed">;

/**
 * Runs the steps until the job is submitted, or until the other members must act. It reads the file, so call it on a worker
 * thread.
 * @throws AlthingError `train.*`, `data.*` and the node's refusals
 */
export async function startTraining(request: FileRequest, caller: Caller): Promise<Outcome> {
	const { run, file } = await read(request, caller);
	const proposal = await propose(run, file);
	// The members may take days, so the node stores the run, and continues it with `resumeTraining`.
	if (run.options.federation) return { proposed: await agree(run, proposal) };

	const training = await measureAlone(run, proposal);
	return { started: await trainAlone(run, proposal, training) };
}

/**
 * Runs the steps that follow the agreement, as far as the members have come. Every member calls it, and only the proposer
 * submits the job. It decides from stored state and can be repeated, so a restart only delays it.
 * @throws AlthingError if a step fails. Calling it again retries that step
 */
export async function resumeTraining(parts: JointParts, run: JointRun, context: CallContext): Promise<void> {
	// It needs every technique, which the thread that reads a file would otherwise load too.
	const { measureTogether } = await import("./measure/jointMeasurement.ts");
	const training = await measureTogether(parts, run, context);
	if (training !== undefined) await trainTogether(parts, training, context);
}
