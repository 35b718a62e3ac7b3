/** The rules of `training.keep` and `training.patience`. */

import type { JobSpec } from "./jobSchema.ts";
import { MAX_CHECKPOINTS } from "./keepKeys.ts";
import { flowerOf, loopOf } from "./loopChoice.ts";
import { monitoredMetric } from "./monitoredMetric.ts";

/** Returns the conflict between `training.keep` or `training.patience` and a job's other keys, and how to resolve it. */
export function keepContradiction(spec: JobSpec): string | undefined {
	return checkpointsContradiction(spec) ?? bestContradiction(spec);
}

function checkpointsContradiction({ training }: JobSpec): string | undefined {
	const { every } = training.keep ?? {};
	if (every === undefined) return undefined;
	if (training.schedule === "gossip")
		return "training.keep needs a global model, and training.schedule gossip has none. Remove it.";

	const least = Math.floor(training.rounds / (MAX_CHECKPOINTS + 1)) + 1;
	if (every >= least) return undefined;
	return `training.keep.every would keep more than ${MAX_CHECKPOINTS} checkpoints. Set it to ${least} or more.`;
}

function bestContradiction(spec: JobSpec): string | undefined {
	const { training } = spec;
	const monitored = monitoredMetric(spec);
	if (monitored === undefined)
		return training.patience === undefined
			? undefined
			: "training.patience needs a best model to compare with. Remove `best: false` from training.keep.";

	const key = training.patience === undefined ? "training.keep.best" : "training.patience";
	const loop = loopOf(spec);
	if (loop === undefined)
		return `${key} needs a trainer that runs its own loop without noise: a Flower app, a FLARE script, or model.loop epoch. Remove it, or keep checkpoints with training.keep.every.`;
	if (training.finalEvaluationShare === 1)
		return `${key} needs a learning curve. Remove training.finalEvaluationShare.`;
	if (loop === "flower" && flowerOf(spec)?.evaluateConfig === undefined)
		return `${key} needs a Flower app whose clients evaluate.`;

	const names = [...(loop === "epoch" ? testSetMetrics(spec) : []), ...Object.keys(training.metrics ?? {})];
	if (names.includes(monitored.name)) return undefined;
	const remedy =
		names.length === 0
			? "Name the trainer's metrics in training.metrics"
			: `Set training.keep.best to {lowest: NAME} or {highest: NAME}, with one of ${names.join(", ")}`;
	return `${key} monitors ${monitored.name}, which this job does not report. ${remedy}.`;
}

/** A job file may leave out the schema. It is checked again once that is filled in. */
function testSetMetrics({ data }: JobSpec): string[] {
	const kind = data.description?.label.kind;
	if (kind === undefined) return ["loss", "accuracy", "error"];
	return ["loss", kind === "number" ? "error" : "accuracy"];
}

/**
 * Whether a running job with a compact state must record its model at once after this many rounds. A record needs the hash
 * of the network, which costs more than the rest of a round's public step, so the other models are recorded on demand.
 */
export function isRecordedAfter({ training }: Pick<JobSpec, "training">, rounds: number): boolean {
	const every = training.keep?.every;
	if (rounds >= training.rounds) return true;
	// The round after a checkpoint reports that checkpoint's evaluation.
	return every !== undefined && rounds >= every && rounds % every <= 1;
}
