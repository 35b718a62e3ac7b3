/** What a fit's model outputs for a row, and under which names. */
import { AlthingError } from "#crypto/error.ts";
import { evaluate } from "#src/data/expressions/evaluate.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { nameProbability } from "#src/learning/formats/released/exportedText.ts";
import {
	chooseHorizons,
	findFollowUpEnd,
	nameRisks,
	predictRisks,
	type SurvivalForm,
} from "#src/learning/survival/survivalForm.ts";
import { exp } from "#src/statistics/elementary.ts";
import type { FitModel } from "./fitModel.ts";

const RELATIVE_HAZARD = "relative hazard";
/** The levels of an event that need not be named. */
const PLAIN_EVENTS = ["yes", "1", "TRUE"];

export interface FitOutputs {
	readonly names: readonly string[];
	/** Present if the outputs are risks. The form has the stratum whose follow-up ends first. */
	readonly risks?: { readonly form: SurvivalForm; readonly horizons: readonly number[] };
	/** Present if the only output is the probability of the second class. */
	readonly classes?: readonly [string, string];
}

/**
 * @param asked the horizons of a survival model; by default, those of `chooseHorizons`
 * @throws AlthingError `model.bad_horizon`
 */
export function describeOutputs(model: FitModel, asked?: readonly number[]): FitOutputs {
	const { outcome, design } = model;
	const form = buildForm(model);
	if (form !== undefined) {
		const horizons = chooseHorizons(form, asked);
		return { names: nameRisks(form, horizons), risks: { form, horizons } };
	}

	if (asked !== undefined)
		throw new AlthingError(
			"model.bad_horizon",
			outcome.link === "hazard"
				? `This model predicts only relative hazards, so it has no horizons. ${outcome.remedy}`
				: "This model does not predict a time to an event, so it has no horizons. Leave them out.",
		);
	if (outcome.link === "hazard") return { names: [RELATIVE_HAZARD] };
	const { name, levels } = design.response;
	if (levels === undefined || outcome.link !== "logit") return { names: [name] };
	return { names: [nameProbability(levels[1])], classes: levels };
}

function buildForm({ outcome, design: { time, response } }: FitModel): SurvivalForm | undefined {
	if (outcome.link !== "hazard" || outcome.baseline === undefined) return undefined;

	const [baseline] = outcome.baseline.strata
		.filter(({ times }) => times.length > 0)
		.sort((one, other) => findFollowUpEnd(one) - findFollowUpEnd(other));
	const level = response.levels![1];
	return {
		time: time!.name,
		event: PLAIN_EVENTS.includes(level) ? response.name : `${response.name}=${level}`,
		baseline: baseline!,
		horizons: outcome.horizon === undefined ? undefined : [outcome.horizon],
	};
}

/** Returns the mean or the relative hazard of a linear predictor. */
function applyInverseLink({ outcome: { link } }: FitModel, score: number): number {
	if (link === "identity") return score;
	if (link === "inverse") return score > 0 ? 1 / score : Number.NaN;
	return link === "logit" ? 1 / (1 + exp(-score)) : exp(score);
}

/**
 * Returns each row's outputs. A row has none if a value that the formula needs is missing or is not a fitted level, if a
 * term or the output is not finite, if the inverse link gives no positive mean, or if its stratum has no baseline hazard.
 * @param codes row-major [rows, features of the model's schema]
 */
export function predictFit(model: FitModel, { risks }: FitOutputs, codes: Float64Array): number[][] {
	const features = columnsOf(model.schema.features);
	const rows = codes.length / features.length;
	const columns = new Map(
		features.map(({ name }, at) => [
			name,
			Float64Array.from({ length: rows }, (_, row) => codes[row * features.length + at]!),
		]),
	);
	const scores = evaluate({ steps: model.score }, columns, rows);
	const strata = model.stratum && evaluate({ steps: model.stratum }, columns, rows);
	const baselines = model.outcome.link === "hazard" ? model.outcome.baseline?.strata : undefined;

	const predictRow = (score: number, row: number) => {
		if (risks === undefined) return [applyInverseLink(model, score)];
		const baseline = baselines![strata?.[row] ?? 0];
		return baseline?.times.length ? [...predictRisks(baseline, [score], risks.horizons)] : [];
	};
	return Array.from(scores, predictRow).map((outputs) => (outputs.every(Number.isFinite) ? outputs : []));
}
