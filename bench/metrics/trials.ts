/** Trains one model, measures it on many test sets, and compares every figure with its value on the whole population. */
import { hasCode } from "../../crypto/error.ts";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { MAX_LOG_LOSS, type Predictions, widthOf } from "../../src/learning/measures/predictions.ts";
import { shapeOf } from "../../src/techniques/evaluation/request.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";
import { drawRecords, drawSample, type Population, type Sample } from "./populations.ts";
import { type Figures, readFinalEvaluation, simulateModelEvaluation } from "./reports.ts";
import { type ModelKind, PARTICIPANTS, trainModel } from "./trainedModels.ts";
import { computeCappedTruth, computeTruth, type Truth } from "./truth.ts";

export interface Setting {
	readonly population: Population;
	readonly kind: ModelKind;
	/** The rows of all participants, of which a fifth are test rows. */
	readonly rows: number;
	/** 0 for no noise. */
	readonly epsilon: number;
}

export interface TrialOptions {
	readonly runs: number;
	readonly populationRows: number;
	readonly seed: number;
}

export const REPORTS = ["final evaluation", "basic metrics", "model evaluate"] as const;

/** One figure of one report in one run. */
export interface Outcome {
	readonly setting: Setting;
	readonly report: (typeof REPORTS)[number];
	readonly metric: string;
	readonly truth: number;
	readonly figure: Figures[string];
}

/** scikit-learn's cap on a record's log loss. */
const MAX_EXACT_LOG_LOSS = -Math.log(Number.EPSILON);

/** @returns no outcomes if the training fails, because the noise hides all labels but one */
export async function runTrials(
	setting: Setting,
	{ runs, populationRows, seed }: TrialOptions,
): Promise<Outcome[]> {
	const { population, kind, rows, epsilon } = setting;
	const random = seededRandomForTests(seed);
	const words = (target: Uint32Array) => target.set(target.map(() => random() * 2 ** 32));
	const [seen, fresh] = [
		drawRecords(population, 2 * rows, random),
		drawRecords(population, populationRows, random),
	];
	const { schema } = fresh;
	const testRows = (HELD_OUT_FRACTION * rows) / PARTICIPANTS;
	const sites = Array.from({ length: PARTICIPANTS }, () => ({
		train: drawSample(seen, rows / PARTICIPANTS - testRows, random).dataset,
		heldOut: drawSample(seen, testRows, random).dataset,
	}));

	const model = await trainModel({ kind, schema, epsilon, sites, words }).catch((error: unknown) => {
		if (!hasCode(error, "training.constant_label")) throw error;
	});
	if (model === undefined) return [];
	try {
		const { classes } = shapeOf(schema, undefined);
		const all = { classes, outputs: await model.predict(fresh), labels: fresh.raw.labels };
		const truths = computeTruth(all, fresh.unitStarts, epsilon === 0 ? MAX_EXACT_LOG_LOSS : MAX_LOG_LOSS);
		const outcomes: Outcome[] = [];
		const record = (report: Outcome["report"], figures: Figures, known = truths) => {
			for (const [metric, figure] of Object.entries(figures))
				outcomes.push({ setting, report, metric, truth: known[metric]!, figure });
		};
		const capped = new Map<string, Truth>();
		const findTruth = ({ errorCap, gainCap }: Readonly<Record<string, number | undefined>>) => {
			if (errorCap === undefined) return truths;
			const caps = { errorCap, gainCap: gainCap!, centre: model.centre };
			return capped.getOrInsertComputed(JSON.stringify(caps), () =>
				computeCappedTruth(all, fresh.unitStarts, caps),
			);
		};
		for (let run = 0; run < runs; run++) {
			const samples = sites.map(() => drawSample(fresh, testRows, random));
			const testSets = samples.map(({ dataset }) => dataset);
			const final = await model.evaluate("full", testSets);
			record("final evaluation", readFinalEvaluation(final, schema, true), findTruth(final));
			record("basic metrics", readFinalEvaluation(await model.evaluate("basic", testSets), schema, false));
			const noise = epsilon === 0 ? undefined : random;
			record("model evaluate", simulateModelEvaluation(poolSamples(all, samples), schema, noise));
		}
		return outcomes;
	} finally {
		await model.dispose();
	}
}

function poolSamples(all: Predictions, samples: readonly Sample[]) {
	const width = widthOf(all);
	const rows = samples.flatMap((sample) => [...sample.rows]);
	const outputs = Float64Array.from(
		{ length: rows.length * width },
		(_, i) => all.outputs[rows[Math.floor(i / width)]! * width + (i % width)]!,
	);
	const predictions = { classes: all.classes, outputs, labels: rows.map((row) => all.labels[row]!) };

	const starts = [0];
	for (const { dataset } of samples) {
		const first = starts.at(-1)!;
		for (const start of dataset.personStarts?.subarray(1) ?? []) starts.push(first + start);
	}
	return { predictions, personStarts: starts.length > 1 ? Uint32Array.from(starts) : undefined };
}
