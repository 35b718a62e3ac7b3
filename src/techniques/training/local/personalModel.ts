/**
 * Trains and evaluates an organization's personal model. Nothing here enters a vector that leaves the node,
 * so nothing is charged. The model has no differential privacy and is protected only by staying with the
 * records.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { unlessFailed } from "#src/privacy/kernel/failures.ts";
import { keepsOwnLayers, type Personalization } from "../job/personalizationChoice.ts";
import { type SharedParameters, withOwn } from "../job/sharedParameters.ts";
import type { GlobalState } from "../release/globalState.ts";
import { selectReportable } from "../release/reportableMetrics.ts";
import { computeLocalMetrics } from "./localMetrics.ts";
import type { LocalState, PersonalEvaluation } from "./localState.ts";
import {
	epochsFrom,
	globalModels,
	type LocalContext,
	type ModelCounts,
	modelHere,
	parametersAfter,
} from "./localSteps.ts";

/** The training settings of a personal model. */
interface PersonalSteps {
	readonly epochs: number;
	readonly learningRate?: number | undefined;
	/** The strength of the pull toward the global model; absent for fine-tuning. */
	readonly weight?: number;
}

/**
 * Updates and evaluates the personal model in a round.
 * @param own the local state after the round's local steps
 */
export async function personalRound(
	site: LocalContext,
	heldOut: Dataset,
	{ round, evaluates }: { readonly round: number; readonly evaluates: boolean },
	state: GlobalState,
	own: LocalState,
): Promise<LocalState> {
	const { personalization } = site.spec;
	if (personalization === undefined || personalization.method === "fine_tuning") return own;

	return await contained(site, own, async () => {
		const after =
			personalization.method === "ditto"
				? await trained(site, state.parameters, own.parameters ?? state.parameters, personalization, own)
				: own;
		return evaluates ? await evaluated(site, heldOut, round, state, after) : after;
	});
}

/** In a private job, an error keeps the local state as it was. Missing a round would show that the cohort has a record. */
async function contained(
	{ spec }: LocalContext,
	own: LocalState,
	update: () => Promise<LocalState>,
): Promise<LocalState> {
	return spec.privacy.mechanism === "none" ? await update() : ((await unlessFailed(update)) ?? own);
}

/**
 * Finishes the personal model against the final global model.
 * @param rounds the number of rounds that the global model was trained for
 */
export async function finishedPersonal(
	site: LocalContext,
	heldOut: Dataset,
	rounds: number,
	state: GlobalState,
	own: LocalState,
): Promise<LocalState> {
	const { personalization } = site.spec;
	if (personalization === undefined) return own;

	const finish = async () =>
		evaluated(site, heldOut, rounds, state, await lastSteps(site, personalization, rounds, state, own));
	return { ...(await contained(site, own, finish)), final: true };
}

async function lastSteps(
	site: LocalContext,
	personalization: NonNullable<Personalization>,
	rounds: number,
	state: GlobalState,
	own: LocalState,
): Promise<LocalState> {
	const common = state.parameters;
	switch (personalization.method) {
		case "fine_tuning":
			return await trained(site, common, common, personalization, own);
		case "ditto":
			return await trained(site, common, own.parameters ?? common, personalization, own);
		case "pfedme":
			// Solve the proximal problem once more, around the final shared model and over all records.
			return await trained(
				site,
				common,
				common,
				{ ...personalization, epochs: personalization.innerSteps },
				own,
			);
		case "clustered":
			return { ...own, cluster: (await modelHere(site, rounds, state, own)).cluster };
		case "fedbn":
		case "fedper":
		case "fedrep":
			return own;
	}
}

/** Trains the personal model from `start`. If training diverges, the previous model is kept. */
async function trained(
	site: LocalContext,
	common: Float32Array,
	start: Float32Array,
	{ epochs, learningRate = site.spec.training.localLearningRate, weight }: PersonalSteps,
	own: LocalState,
): Promise<LocalState> {
	const { spec, train } = site;
	if (train.rows === 0) return { ...own, parameters: start };
	try {
		const plan = {
			epochs,
			learningRate,
			batchSize: spec.training.localBatch,
			...(weight === undefined ? {} : { proximal: { weight, anchor: common } }),
		};
		return { ...own, parameters: parametersAfter(start, await epochsFrom(site, start, plan)) };
	} catch (error) {
		if (error instanceof AlthingError && error.code === "learning.not_finite")
			return { ...own, parameters: own.parameters ?? common };
		throw error;
	}
}

/**
 * Returns the organization's model: its personal model, the global model with its personal layers, or its
 * cluster's model. Undefined if there is none yet.
 */
export function personalParameters(
	personalization: Personalization,
	plan: ModelCounts & { readonly shared: SharedParameters },
	state: Pick<GlobalState, "parameters">,
	own: LocalState,
): Float32Array | undefined {
	if (personalization?.method === "clustered")
		return own.cluster === undefined ? undefined : globalModels(plan, state)[own.cluster];
	if (own.parameters === undefined || !keepsOwnLayers(personalization)) return own.parameters;
	return withOwn(plan.shared, state.parameters, own.parameters);
}

async function evaluated(
	site: LocalContext,
	heldOut: Dataset,
	rounds: number,
	state: GlobalState,
	own: LocalState,
): Promise<LocalState> {
	const { spec, plan, trainer } = site;
	const personal = personalParameters(spec.personalization, plan, state, own);
	if (personal === undefined || heldOut.rows === 0) return own;
	const figures = async (parameters: Float32Array) => {
		const evaluation = await trainer.evaluate(parameters, heldOut, plan.lossBound);
		const { loss, accuracy, error } = selectReportable(spec, computeLocalMetrics(spec, plan, evaluation));
		return {
			...(loss !== undefined && { loss }),
			...(accuracy !== undefined && { accuracy }),
			...(error !== undefined && { accuracy: 0, error }),
		};
	};
	// With personal layers or clusters, there is no single complete global model to compare with.
	const whole = plan.whole.clusters === 1 && !keepsOwnLayers(spec.personalization);
	const evaluation: PersonalEvaluation = {
		rounds,
		records: heldOut.rows,
		personal: await figures(personal),
		...(whole ? { common: await figures(state.parameters) } : {}),
	};
	return { ...own, evaluation };
}
