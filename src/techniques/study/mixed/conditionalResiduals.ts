/** The Pearson residuals of a model with random intercepts, given each cluster's most likely intercept, as in lme4. */
import type { Residuals, SquareResidual } from "../regression/dispersion.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { contributionOf, modeFrom, overClusters, type Passes, type Rows, sumsAt } from "./clusters.ts";
import type { Cluster } from "./clusterTerm.ts";
import type { RandomFit } from "./deviationSearch.ts";

/** The last step of Newton's method leaves an error of about the square of this. */
const MODE_TOLERANCE = 1e-4;

/** @param deviance of the model without random intercepts */
export function findConditionalResiduals(
	model: GlmModel,
	{ beta, standardDeviation }: RandomFit,
	cluster: Cluster,
	deviance: number,
): Residuals {
	// The prior competes with the weights as they are.
	const own = { ...model, weightUnit: 1, maxExpected: model.maxExpected * model.weightUnit };
	return {
		degreesOfFreedom: model.data.records - beta.length - 1,
		deviance,
		sum: (square) =>
			overClusters(own, beta, { cluster, length: 1 }, (totals) =>
				addSquares(own, standardDeviation, square, totals),
			),
	};
}

function* addSquares(
	model: GlmModel,
	deviation: number,
	square: SquareResidual,
	totals: Float64Array,
): Passes<void> {
	const intercept = yield* findMode(model, deviation);
	const add = (rows: Rows, sums: Float64Array) => {
		for (let row = rows.start; row < rows.end; row++)
			sums[0]! += square(contributionOf(model, rows, row, intercept), model.weightUnit);
	};
	const [squares = 0] = yield { length: 1, add };
	totals[0]! += squares;
}

function* findMode(model: GlmModel, deviation: number): Passes<number> {
	if (deviation === 0) return 0;
	const precision = 1 / (deviation * deviation);
	return (yield* modeFrom(model, yield* sumsAt(model, 0), precision, () => MODE_TOLERANCE)).intercept;
}
