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

export interface Outcome {
	/** The standard deviation of the noise on a step's sum, in clipping norms. */
	readonly noiseMultiplier: number;
	readonly accuracy: number;
}

interface Request {
	readonly spec: ResolvedJobSpec;
	readonly train: readonly Dataset[];
	readonly test: Dataset;
	/** Althing's initial parameters. */
	readonly start: Float32Array;
	/** Althing's mean test loss at `start`. Opacus must find the same, or the networks differ. */
	readonly startLoss: number;
	readonly seed: number;
	/** The noise multiplier of a second run. Opacus calibrates that of the first. */
	readonly otherMultiplier: number;
}

interface Report {
	readonly versions: string;
	readonly startLoss: number;
	readonly calibrated: Outcome;
	readonly other: Outcome;
}

const SCRIPT = join(import.meta.dirname, "mnistOpacus.py");
const LOSS_TOLERANCE = 1e-4;

export async function trainWithOpacus(python: string, request: Request): Promise<Report> {
	const { train, test, start, startLoss } = request;
	const files = {
		"settings.json": JSON.stringify(settingsOf(request)),
		start,
		"train-features": train.map(({ features }) => features),
		"train-labels": train.map(({ labels }) => labels),
		"test-features": test.features,
		"test-labels": test.labels,
	};
	const folder = await mkdtemp(join(tmpdir(), "althing-mnist-"));
	try {
		for (const [name, contents] of Object.entries(files)) await writeFile(join(folder, name), contents);
		const env = { ...process.env, OMP_NUM_THREADS: "1", PYTHONWARNINGS: "ignore" };
		const report: Report = JSON.parse((await promisify(execFile)(python, [SCRIPT, folder], { env })).stdout);
		assert(
			Math.abs(report.startLoss - startLoss) < LOSS_TOLERANCE,
			`The networks differ: the initial loss is ${startLoss} in Althing and ${report.startLoss} in PyTorch.`,
		);
		return report;
	} finally {
		await rm(folder, { recursive: true, force: true });
	}
}

function settingsOf({ spec, seed, otherMultiplier }: Request): object {
	const { privacy, training } = spec;
	const { learningRate, momentum, adaptive } = optimizerOf(spec);
	assert(
		privacy.mechanism === "distributed_gaussian" && privacy.clipping === "flat" && adaptive?.rule === "adam",
		"The Opacus script needs a job with distributed noise, flat clipping and Adam.",
	);
	const { epsilon, delta, clippingNorm, samplingRate } = privacy;
	return {
		epsilon,
		delta,
		clippingNorm,
		samplingRate,
		steps: training.rounds,
		expectedBatch: training.expectedBatch,
		learningRate,
		betas: [momentum, adaptive.secondMomentDecay],
		adamEpsilon: adaptive.epsilon,
		seed,
		otherMultiplier,
	};
}
