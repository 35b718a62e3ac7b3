/**
 * One organization's side of vertical trees. Noise is drawn and charged in one round, and the result is
 * published in a later round from the encrypted local state. After a crash or a lost round the node therefore
 * repeats the same bytes, and never reveals a second draw.
 */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { Dataset, Floats } from "#src/data/dataset.ts";
import { recordsOf } from "#src/jobs/kernel/records.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { ContributeTask, LocalContribution, RoundOutput, SumTasks } from "#src/jobs/sumRounds.ts";
import { sealByProtocol } from "#src/privacy/kernel/sealing.ts";
import { type FillWords, RandomWords, systemWords } from "#src/privacy/samplers/randomWords.ts";
import { alignmentVector } from "../alignment.ts";
import { boost } from "./boosting.ts";
import { nextState, publicationsIn } from "./globalState.ts";
import { noiseSizes, treeNoise } from "./noise.ts";
import { DRAWN, type VerticalTreesPlan } from "./plan.ts";
import { decodePublication, encodePublication, framed } from "./publication.ts";
import { interceptOf, randomizedLabels } from "./randomizedLabels.ts";
import { ROUNDS_TO_PUBLISH, type VerticalTreesJob } from "./specification.ts";
import { unfitForTrees } from "./unfit.ts";

type Job = LocalJob<VerticalTreesJob, VerticalTreesPlan>;
export type Organization = Pick<Job, "spec" | "plan" | "description" | "records" | "submitted">;

export const verticalTreesTasks: SumTasks = {
	contribute: async (job: Job, task) => {
		const { vector, publicPart, samplerDistance, ...rest } = contribution(job, task, systemWords);
		return { result: { ...rest, output: sealByProtocol({ vector, publicPart }, samplerDistance) } };
	},
	apply: async ({ spec, plan }: Job, task) => ({
		result: { state: nextState(spec, plan, task), metrics: {} },
	}),
};

interface Drawn extends Pick<LocalContribution, "own"> {
	readonly level: number;
	/** The total variation distance, per value, between the sampled noise and its exact distribution. */
	readonly samplerDistance: number;
}

/**
 * The summed vector only confirms the order of the records. Publications are sent alongside it.
 * @throws AlthingError `vertical.*` if the dataset no longer fits the job
 */
export function contribution(
	organization: Organization,
	{ round, state, own }: ContributeTask,
	words: FillWords,
): RoundOutput & Drawn {
	const { spec, submitted: holdsLabels } = organization;
	const records = recordsOf(organization);
	if (records?.kind !== "whole" || records.digest === undefined)
		throw new AlthingError("workers.protocol", "a vertical job needs its records in the common order");
	const publications = publicationsIn(state);
	const isShown = own !== undefined && publications.some((known) => equalBytes(known, own));
	const free = {
		vector: alignmentVector(records.digest),
		publicPart: framed(spec, isShown ? undefined : own),
		level: DRAWN.nothing,
		samplerDistance: 0,
	};
	const [first] = publications;
	const isOwnTurn = holdsLabels === (first === undefined);
	if (own !== undefined || !isOwnTurn || !mayDraw(organization, round)) return free;
	const labels = first && decodePublication(spec, first).labels;
	return { ...free, ...drawn(organization, records.dataset, labels, words) };
}

/** Whether a draw in this round can still be published in time. */
function mayDraw({ spec, submitted: holdsLabels }: Organization, round: number): boolean {
	const delay = holdsLabels ? round : round - ROUNDS_TO_PUBLISH;
	return delay <= spec.training.spareRounds;
}

/**
 * @param received the randomized labels; undefined at the label holder, whose trees learn from the true
 *   labels
 */
function drawn(
	{ spec, plan, description, submitted }: Organization,
	dataset: Dataset<Floats>,
	received: Uint8Array | undefined,
	words: FillWords,
): Drawn {
	// The dataset may have been registered again since the job was accepted.
	const unfit = unfitForTrees(spec, { description, submitted, trainingRows: dataset.rows, heldOutRows: 0 });
	if (unfit !== undefined) throw new AlthingError(unfit.code, unfit.reason);
	const { records: rows, classes } = spec.data;
	const labels = received ?? new Uint8Array(dataset.labels.subarray(0, rows));
	const shown =
		received ?? randomizedLabels(labels, classes.length, plan.noiseProbability, new RandomWords(words));
	const targets = {
		labels,
		noiseProbability: submitted ? 0 : plan.noiseProbability,
		intercept: interceptOf(shown, classes.length, plan.noiseProbability),
	};
	const multiplier = submitted ? plan.labelHolderMultiplier : plan.noiseMultiplier;
	const noise = treeNoise(noiseSizes(multiplier, spec.model), words);
	const part = boost({ spec, description, codes: { features: dataset.features, rows }, targets, noise });
	return {
		own: encodePublication(submitted ? { ...part, labels: shown } : part),
		level: submitted ? DRAWN.labelsAndTrees : DRAWN.trees,
		samplerDistance: noise.samplerDistance,
	};
}
