/** A Cox model as a model that predicts. */
import type { CoxFit } from "../contract/answer.ts";
import type { KindModel } from "../contract/model.ts";
import type { StudySetting } from "../contract/table.ts";
import { parseFormula } from "../formula/parse.ts";
import { hasStart } from "../formula/response.ts";
import type { CoxSpec } from "../survival/survivalKeys.ts";

const NOT_STORED =
	"An earlier version computed this study, without a baseline hazard. To get absolute risks, run the study again.";
const NOT_ESTIMATED =
	"The study could not estimate a baseline hazard. To get absolute risks, check that any offset is on the log scale, use fewer strata or imputed copies, give the time variable a finite upper bound, set a `horizon`, or set `baseline: common` with a `step`.";
const STRATA =
	"Each stratum has its own baseline hazard. If a stratum has shorter follow-up than the others, its baseline hazard is extrapolated.";
const LATE_ENTRY =
	"Risks assume that a record is followed from time 0, and that its predictor values stay constant until the horizon.";

export const coxAsModel: KindModel<CoxSpec, CoxFit> = {
	findObstacle({ competing, split }) {
		if (competing !== undefined)
			return "A Fine-Gray model cannot make predictions, because its baseline hazard is not estimated. For each group's risk, use a cumulative_incidence analysis.";
		if (split === undefined) return undefined;
		return "With `splitAt`, a record has a different risk score in each period. Fit the model without `splitAt`, and use strata() for the terms whose effects change over time.";
	},
	describe(fit, spec, setting) {
		const baseline = fit.baselineHazard?.strata.some(({ times }) => times.length > 0)
			? fit.baselineHazard
			: undefined;
		return {
			outcome: {
				link: "hazard",
				baseline,
				horizon: spec.horizon,
				remedy: setting.earlier ? NOT_STORED : NOT_ESTIMATED,
			},
			notes: baseline
				? [
						...describeBaseline(fit, spec, setting),
						...(hasStart(parseFormula(spec.formula).response) ? [LATE_ENTRY] : []),
						...(baseline.strata.length > 1 ? [STRATA] : []),
					]
				: [],
		};
	},
};

function describeBaseline({ method }: CoxFit, { step }: CoxSpec, { smallestCell }: StudySetting): string[] {
	if (method === "piecewise_exponential")
		return [
			"The baseline hazard comes from the noisy fit and life table, so the absolute risks are less precise than the ranking of records by risk.",
		];

	const resolution =
		step === undefined
			? `The baseline hazard is constant within intervals in which at least ${smallestCell} records or persons have an event. Predicted risks can differ from those based on the exact event times by about the risk that accrues in one such interval.`
			: `The baseline hazard was estimated at multiples of ${step}, and is interpolated between them.`;
	if (method !== "stratified") return [resolution];
	return [
		"The coefficients were fitted within organizations or clusters, and the baseline hazard was then estimated from all of them together. Risks apply to the pooled cohort, and the risks at a particular organization can be higher or lower.",
		resolution,
	];
}
