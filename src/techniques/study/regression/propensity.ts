/** Inverse-probability weights (Li, Morgan and Zaslavsky, 2018) from a logistic model. */
import { exp } from "#src/statistics/elementary.ts";
import type { ExactAnalysis, RowWeights } from "../contract/analysis.ts";
import type { Propensity } from "../contract/answer.ts";
import type { WithWeights } from "../contract/kind.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { designOf } from "../formula/design.ts";
import { BALANCE_SUMS, balanceLength, balanceOf, type Weighted } from "./balance.ts";
import { type FittedGlm, fitGlm, fitLength, MAX_FIT_SUMS } from "./glmFit.ts";
import { rowReader } from "./glmModel.ts";
import type { PropensitySpec } from "./keys.ts";

/** A record's weight, from its log odds of treatment. */
const WEIGHTS: Record<Propensity["estimand"], (eta: number, isTreated: boolean) => number> = {
	ate: (eta, isTreated) => 1 + exp(isTreated ? -eta : eta),
	att: (eta, isTreated) => (isTreated ? 1 : exp(eta)),
	overlap: (eta, isTreated) => 1 / (1 + exp(isTreated ? eta : -eta)),
};

/** @throws AlthingError `job.invalid` for a bad formula or column */
export function exactPropensity(
	spec: PropensitySpec,
	setting: StudySetting,
): ExactAnalysis<WithWeights<Propensity>> {
	const design = propensityDesign(spec, setting);
	const { estimand = "ate" } = spec;
	return {
		maxSums: MAX_FIT_SUMS + BALANCE_SUMS,
		maxLength: Math.max(fitLength(design), balanceLength(design)),
		*steps() {
			const fitted = yield* fitGlm({ family: "binomial" }, design, setting);
			const { fit, model } = fitted;
			const weightedOf = (table: StudyTable) => weighted(fitted, estimand, table);
			const { warnings, ...balance } = yield* balanceOf(model.data, estimand, weightedOf);
			const treated = model.data.response.mean;
			return {
				kind: "propensity",
				estimand,
				...fit,
				...balance,
				warnings: [...fit.warnings, ...warnings],
				rowWeights: rowWeights(weightedOf, spec.stabilized ? [1 - treated, treated] : [1, 1]),
			};
		},
	};
}

export function propensityDesign({ formula, reference }: PropensitySpec, setting: StudySetting) {
	return designOf(formula, setting, { reference, binary: true });
}

function weighted(
	{ model, solution }: FittedGlm,
	estimand: Propensity["estimand"],
	table: StudyTable,
): Weighted {
	const frame = model.data.frameOf(table);
	const read = rowReader(model, frame, solution.beta);
	const logOdds = frame.y.map((_, row) => read(row).eta);
	return { frame, logOdds, weight: logOdds.map((eta, row) => WEIGHTS[estimand](eta, frame.y[row] === 1)) };
}

/** @param factors for the controls and for the treated */
function rowWeights(weightedOf: (table: StudyTable) => Weighted, factors: readonly number[]): RowWeights {
	return (table) => {
		const { frame, weight } = weightedOf(table);
		const all = new Float64Array(table.rows).fill(Number.NaN);
		for (let row = 0; row < frame.rows; row++)
			all[frame.sourceRows[row]!] = weight[row]! * factors[frame.y[row]!]!;
		return all;
	};
}
