/** The rounds of vertical trees among organizations in one process, without network or masks. */
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import type { FillWords } from "../../src/privacy/samplers/randomWords.ts";
import { initialState, modelIn, nextState } from "../../src/techniques/vertical/trees/globalState.ts";
import {
	addPartScores,
	probabilitiesOf,
	type VerticalTreesModel,
} from "../../src/techniques/vertical/trees/model.ts";
import { planVerticalTrees } from "../../src/techniques/vertical/trees/plan.ts";
import { roundsOf, type VerticalTreesJob } from "../../src/techniques/vertical/trees/specification.ts";
import { contribution } from "../../src/techniques/vertical/trees/workerTasks.ts";

/**
 * One organization's columns of the records in the intersection. The first organization in a list has the
 * labels.
 */
export interface Columns {
	readonly description: DatasetSchema;
	readonly dataset: Dataset;
}

export const DIGEST = hashFields("the common order");

export function addVectors(vectors: readonly Uint32Array[]): Uint32Array {
	return vectors.reduce((sum, vector) => sum.map((value, i) => value + vector[i]!));
}

/**
 * @param isLost whether an organization's contribution is missing from a round's sum
 * @returns a result that includes all contributions, by round and organization
 */
export function trainTrees(
	spec: VerticalTreesJob,
	organizations: readonly Columns[],
	words: FillWords,
	isLost: (round: number, organization: number) => boolean = () => false,
): { model: VerticalTreesModel; rounds: ReturnType<typeof contribution>[][] } {
	const plan = planVerticalTrees(spec, {
		participants: organizations.length,
		corruption: 0,
		minimumSurvivors: 2,
	});
	const kept = new Map<number, { own: Uint8Array }>();
	let state = initialState();
	const rounds = Array.from({ length: roundsOf(spec) }, (_, round) => {
		const made = organizations.map(({ description, dataset }, i) => {
			const records = { kind: "whole", dataset, digest: DIGEST } as const;
			return contribution(
				{ spec, plan, description, records, submitted: i === 0 },
				{ round, state, ...kept.get(i) },
				words,
			);
		});
		// As on a node, a draw is kept even if its round is lost.
		for (const [i, { own }] of made.entries()) if (own !== undefined) kept.set(i, { own });
		const summed = made.filter((_, i) => !isLost(round, i));
		const shown = { parts: summed.map(({ publicPart }) => publicPart!), beacon: DIGEST };
		const sum = addVectors(summed.map(({ vector }) => vector));
		state = nextState(spec, plan, { round, state, sum, survivors: summed.length, shown });
		return made;
	});
	return { model: modelIn(spec, plan, state)!, rounds };
}

/** Accuracy and mean cross-entropy on the records from `firstRow` on. */
export function evaluate(model: VerticalTreesModel, organizations: readonly Columns[], firstRow: number) {
	const { rows, labels } = organizations[0]!.dataset;
	const outputs = model.intercept.length;
	const scores = new Float64Array(rows * outputs);
	for (const part of model.parts) {
		const { dataset } = organizations.find(({ description }) => description.name === part.description.name)!;
		addPartScores(part, dataset, scores);
	}
	let right = 0;
	let loss = 0;
	for (let row = firstRow; row < rows; row++) {
		const probabilities = probabilitiesOf(model, [scores.subarray(row * outputs, (row + 1) * outputs)]);
		if (probabilities.indexOf(Math.max(...probabilities)) === labels[row]) right++;
		loss -= Math.log(probabilities[labels[row]!]!);
	}
	return { accuracy: right / (rows - firstRow), loss: loss / (rows - firstRow) };
}
