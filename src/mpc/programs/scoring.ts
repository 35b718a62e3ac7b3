/**
 * Scores for each organization's own records, from a logistic regression that is trained on the records of all. Only the
 * scores are opened, each to its owner. They are linear in the coefficients, so the model is not secret: an organization
 * with as many scores as there are coefficients can solve for it.
 */
import { z } from "zod";
import { rowFilter } from "../../queries/records.ts";
import { whereSchema } from "../../queries/spec.ts";
import { nearest } from "../arithmetic/comparison.ts";
import type { Program } from "../program.ts";
import { requireRoom } from "../recordCaps.ts";
import {
	DIVERGED,
	hasFullBatches,
	largestScore,
	logisticKeys,
	trained,
	trainingInputs,
} from "./logisticTraining.ts";
import { requireNoPromise } from "./promises.ts";
import {
	FEATURE_BITS,
	featureNames,
	featureReader,
	measuredFeatures,
	revealedByTraining,
	sharedFeatures,
} from "./trainingRecords.ts";

const { heldOut: _, ...keys } = logisticKeys;
const schema = z
	.strictObject({
		name: z.literal("scoring"),
		...keys,
		scored: z.strictObject({
			where: whereSchema.describe(
				"which records are scored; they may be trained on, too, unless program.where leaves them out",
			),
			recordsPerSite: z
				.int()
				.min(1)
				.max(100_000)
				.describe(
					"rows that each organization has scored, padded with empty ones; an organization whose dataset has a larger public size refuses the job",
				),
		}),
	})
	.refine(hasFullBatches, "a batch has at least 4 rows of each site");

const WORKING_BITS = 16;
/** Scores are opened to a sixty-fourth. */
const OPENED_BITS = 6;

export const scoring: Program<z.infer<typeof schema>> = {
	name: "scoring",
	summary:
		"class probabilities of each organization's own records, from a model trained on the records of all",
	schema,
	field: "p127",
	stages: (choice, description) => [
		(circuit) => {
			requireNoPromise(circuit, "scoring");
			const { coefficients, isBounded } = trained(circuit, { ...choice, heldOut: 0 }, description);
			const width = coefficients.length;
			const rows = choice.scored.recordsPerSite * circuit.contributors;
			const records = sharedFeatures(circuit, "scored", choice.scored.recordsPerSite * width);
			const shape = { rows, inner: width, columns: 1 };
			const scores = records.matrixTimes(coefficients, shape, WORKING_BITS, largestScore(choice));
			const opened = nearest(scores.times(isBounded), OPENED_BITS);
			const perSite = choice.scored.recordsPerSite;
			circuit.output("isBounded", isBounded.vector);
			for (let site = 0; site < circuit.contributors; site++) {
				const own = Array.from({ length: perSite }, (_, i) => site * perSite + i);
				circuit.output(`scores/${site}`, opened.at(own).vector, [site]);
				// The 1 at the end of a row says that there is a record.
				const ends = own.map((row) => row * width + width - 1);
				circuit.output(`exists/${site}`, records.at(ends).vector, [site]);
			}
		},
	],
	inputs(choice, records, _names, description) {
		const { training, trainingTargets } = trainingInputs({ ...choice, heldOut: 0 }, records, description);
		const { where, recordsPerSite } = choice.scored;
		const read = featureReader(records, choice, description);
		const width = featureNames(choice, description).length + 1;
		const scored = new Float64Array(recordsPerSite * width);
		const meets = rowFilter(records, where, measuredFeatures(choice));
		const rows = Array.from({ length: records.dataset.rows }, (_, row) => row).filter(meets);
		requireRoom(rows.length, { key: "program.scored.recordsPerSite", records: recordsPerSite });
		for (const [index, row] of rows.entries()) {
			const into = scored.subarray(index * width, (index + 1) * width);
			read(row, into);
			into[width - 1] = 1;
			for (const [place, value] of into.entries()) into[place] = Math.round(value * 2 ** FEATURE_BITS);
		}
		return { training, trainingTargets, scored };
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
	result(_choice, { outputs }) {
		if (outputs.isBounded![0] === 0n) return { scores: null, because: DIVERGED };
		// Of this organization's records alone: of others nothing is opened here.
		const own = Object.keys(outputs).find((name) => name.startsWith("scores/"));
		const exists = outputs[own?.replace("scores", "exists") ?? ""];
		return {
			scores: (outputs[own ?? ""] ?? []).flatMap((score, i) => {
				if (exists?.[i] === 0n) return [];
				const probability = 1 / (1 + Math.exp(-Number(score) / 2 ** OPENED_BITS));
				return { record: i + 1, probability: Math.round(1000 * probability) / 1000 };
			}),
		};
	},
};
