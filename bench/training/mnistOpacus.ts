/** Runs a job's DP-SGD in Opacus on the pooled records, for `npm run bench -- mnist`. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Dataset } from "../../src/data/dataset.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { optimizerOf } from "../../src/techniques/training/job/trainingChoice.ts";
import { modelOf } from "../../src/techniques/training/plan/plan.ts";

export interface Outcome {
	/** The standard deviation of the noise on a step's sum, in clipping norms. */
	readonly noiseMultiplier: number;
	readonly accuracy: number;
}

export interface Run {
	readonly spec: ResolvedJobSpec;
	/** Althing's initial parameters. */
	readonly start: Float32Array;
	/** Althing's mean test loss at `start`. Opacus must find the same, or the networks differ. */
	readonly startLoss: number;
	readonly seed: number;
}

interface Report {
	readonly versions: string;
	/** In the order of the runs. */
	readonly outcomes: readonly Outcome[];
}

const SCRIPT = join(import.meta.dirname, "mnistOpacus.py");

/** @param runs of the same network */
export async function trainWithOpacus(
	python: string,
	runs: readonly Run[],
	train: readonly Dataset[],
	test: Dataset,
): Promise<Report> {
	const files = {
		"runs.json": JSON.stringify(runs.map(settingsOf)),
		starts: runs.map(({ start }) => start),
		"train-features": train.map(({ features }) => features),
		"train-labels": train.map(({ labels }) => labels),
		"test-features": test.features,
		"test-labels": test.labels,
	};
	const folder = await mkdtemp(join(tmpdir(), "althing-mnist-"));
	try {
		for (const [name, contents] of Object.entries(files)) await writeFile(join(folder, name), contents);
		const env = { ...process.env, OMP_NUM_THREADS: "1", PYTHONWARNINGS: "ignore" };
		return JSON.parse((await promisify(execFile)(python, [SCRIPT, folder], { env })).stdout);
	} finally {
		await rm(folder, { recursive: true, force: true });
	}
}

function settingsOf({ spec, seed, startLoss }: Run): object {
	const { privacy, training } = spec;
	const optimizer = optimizerOf(spec);
	assert(
		privacy.mechanism === "distributed_gaussian" &&
			privacy.clipping === "flat" &&
			["sgd", "adam"].includes(training.optimizer),
		"The Opacus script needs a job with distributed noise, flat clipping, and SGD or Adam.",
	);
	const { epsilon, delta, clippingNorm, samplingRate } = privacy;
	return {
		epsilon,
		delta,
		clippingNorm,
		samplingRate,
		steps: training.rounds,
		expectedBatch: training.expectedBatch,
		optimizer,
		layers: modelOf(spec).layers,
		seed,
		startLoss,
	};
}
