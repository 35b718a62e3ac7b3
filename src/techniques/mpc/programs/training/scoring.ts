/**
 * Scores for each organization's own records, from a logistic regression that is trained on the records of all. Only the
 * scores are opened, each to its owner. They are linear in the coefficients, so the model is not secret: an organization
 * with as many scores as there are coefficients can solve for it.
 */
import { z } from "zod";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type AnswerWarning, warningsField } from "#src/jobs/results/answerWarnings.ts";
import { type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";
import { whereSchema } from "#src/techniques/queries/spec.ts";
import { nearest } from "../../arithmetic/comparison.ts";
import { indices } from "../../arithmetic/matrices.ts";
import type { Numbers } from "../../arithmetic/numbers.ts";
import type { Program } from "../../program.ts";
import { MAX_SHARED_ROWS, requireRoom, sharedRowCap } from "../../recordCaps.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { diverged } from "../common/resultWarnings.ts";
import { requireExactJob } from "./exactOnly.ts";
import {
	APPROXIMATE,
	CLASSIFIER_L2,
	IRLS_STEPS,
	logisticKeys,
	NOT_CONVERGED,
	penalized,
	takesIrls,
	trainingInputs,
} from "./logisticKeys.ts";
import { maxFittedScore, newtonFit } from "./logisticNewton.ts";
import { FINE_BITS, fineInputs, fineRows, labeledRows } from "./logisticRows.ts";
import { DIVERGED, maxScore, trained } from "./logisticTraining.ts";
import {
	FEATURE_BITS,
	featureNames,
	featureReader,
	hasFullBatches,
	measuredFeatures,
	revealedByTraining,
	rowsOf,
	sharedFeatures,
} from "./trainingRecords.ts";

const { heldOut: _, ...keys } = logisticKeys;
const schema = z
	.strictObject({
		name: z.literal("scoring"),
		...keys,
		scored: z.strictObject({
			where: whereSchema.describe(
				"records to score; they are also used for training unless program.where excludes them. Log-odds are revealed with a precision of 1/64",
			),
			recordsPerSite: z
				.int()
				.min(1)
				.max(MAX_SHARED_ROWS)
				.optional()
				.describe("has no effect: all matching records are scored"),
		}),
	})
	.refine(hasFullBatches, "each batch must have at least 4 rows per organization");
type Choice = z.infer<typeof schema>;

const WORKING_BITS = 16;
/** Scores are opened with a precision of 1/64. */
const OPENED_BITS = 6;

export const scoring: Program<Choice> = {
	name: "scoring",
	summary:
		"class probabilities of each organization's own records, from a model trained on the records of all",
	schema,
	field: "p127",
	write: (circuit, choice, description) => {
		requireExactJob(circuit, "scoring");
		const width = featureNames(choice, description).length + 1;
		const { rows, scores } = takesIrls(circuit, { ...choice, heldOut: 0 }, width, 1)
			? accurateScores(circuit, choice, width)
			: approximateScores(circuit, choice, description);
		const opened = nearest(scores, OPENED_BITS);
		const perSite = sharedRowCap(choice.recordsPerSite);
		for (let site = 0; site < circuit.contributors; site++) {
			const own = indices(perSite).map((i) => site * perSite + i);
			circuit.output(`scores/${site}`, opened.at(own).vector, [site]);
			// The last column is 1 for a record and 0 for padding.
			const ends = own.map((row) => row * width + width - 1);
			circuit.output(`exists/${site}`, rows.at(ends).vector, [site]);
		}
	},
	inputs(choice, records, _names, description) {
		const rows = scoredRows(choice, records, description);
		const rounded = (bits: number) => rows.map((value) => Math.round(value * 2 ** bits));
		return {
			...trainingInputs({ ...choice, heldOut: 0 }, records, description),
			scored: rounded(FEATURE_BITS),
			...fineInputs("scored", rounded(FINE_BITS), featureNames(choice, description).length + 1),
		};
	},
	revealed: (choice) => [
		{
			id: "result",
			what: "the model's score for each of the recipient's own records",
			isForContributors: true,
		},
		{
			id: "model",
			what: `the logistic regression model of ${choice.positive.column}, trained on all organizations' records: a recipient can solve for it from as many scores as it has coefficients`,
			isForContributors: true,
		},
		...revealedByTraining({ ...choice, heldOut: 0 }),
	],
	result({ l2 = CLASSIFIER_L2, recordsPerSite }, { outputs }) {
		const { isBounded, isConverged } = outputs;
		if (isBounded?.[0] === 0n) return { scores: null, ...diverged(DIVERGED) };
		// Only this organization's own scores are opened here.
		const own = Object.keys(outputs).find((name) => name.startsWith("scores/"));
		const exists = outputs[own?.replace("scores", "exists") ?? ""] ?? [];
		const mayBeCut = exists.length < sharedRowCap(recordsPerSite) && exists.at(-1)! > 0n;
		return {
			scores: (outputs[own ?? ""] ?? []).flatMap((score, i) => {
				if (exists[i] === 0n) return [];
				const probability = 1 / (1 + Math.exp(-Number(score) / 2 ** OPENED_BITS));
				return { record: i + 1, probability: Number(probability.toPrecision(3)) };
			}),
			converged: isConverged === undefined ? null : isConverged[0] === 1n,
			...warningsField([
				...(isConverged === undefined
					? [APPROXIMATE]
					: [isConverged[0] === 0n && NOT_CONVERGED, l2 > 0 && penalized(l2)]),
				mayBeCut && FIRST_RECORDS_ONLY,
			]),
		};
	},
};

const FIRST_RECORDS_ONLY: AnswerWarning = {
	code: "mpc.earlier_version",
	message:
		"An earlier version scored only as many records as program.scored.recordsPerSite, and all of these rows are used. Submit the job again to score every matching record.",
};

/** The scored rows of all organizations, and their log-odds. */
interface Scored {
	readonly rows: Numbers;
	readonly scores: Numbers;
}

function accurateScores(circuit: StageCircuit, choice: Choice, width: number): Scored {
	const { l2 = CLASSIFIER_L2, steps = IRLS_STEPS } = choice;
	const training = labeledRows(circuit, "training", rowsOf({ ...choice, heldOut: 0 }).all, width);
	const { coefficients, isConverged } = newtonFit(training, l2, steps);
	circuit.output("isConverged", isConverged.vector);
	const rows = fineRows(circuit, "scored", sharedRowCap(choice.recordsPerSite), width).features;
	return { rows, scores: scoresOf(rows, coefficients, maxFittedScore(width)) };
}

function approximateScores(circuit: StageCircuit, choice: Choice, description: DatasetSchema): Scored {
	const { coefficients, isBounded } = trained(circuit, { ...choice, heldOut: 0 }, description);
	circuit.output("isBounded", isBounded.vector);
	const rows = sharedFeatures(circuit, "scored", sharedRowCap(choice.recordsPerSite) * coefficients.length);
	return { rows, scores: scoresOf(rows, coefficients, maxScore(choice)).times(isBounded) };
}

function scoresOf(rows: Numbers, coefficients: Numbers, largest: number): Numbers {
	const shape = { rows: rows.length / coefficients.length, inner: coefficients.length, columns: 1 };
	return rows.matrixTimes(coefficients, shape, WORKING_BITS, largest);
}

/** An organization's records to score, with features in [-1, 1] and a 1 at the end, and then rows of zeros. */
function scoredRows(choice: Choice, records: QueryRecords, description: DatasetSchema): Float64Array {
	const cap = sharedRowCap(choice.recordsPerSite);
	const read = featureReader(records, choice, description);
	const width = featureNames(choice, description).length + 1;
	const chosen = indices(records.dataset.rows).filter(
		rowFilter(records, choice.scored.where, measuredFeatures(choice)),
	);
	// Scores are numbered in the order of the file, which grouping by person changes.
	const { sourceRows } = records.dataset;
	if (sourceRows !== undefined) chosen.sort((one, other) => sourceRows[one]! - sourceRows[other]!);
	requireRoom(chosen.length, { key: "program.recordsPerSite", records: cap });
	const rows = new Float64Array(cap * width);
	for (const [index, row] of chosen.entries()) {
		const into = rows.subarray(index * width, (index + 1) * width);
		read(row, into);
		into[width - 1] = 1;
	}
	return rows;
}
