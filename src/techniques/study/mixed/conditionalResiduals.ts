/** Each cluster's most likely intercept in a model of counts, and the Pearson residuals given it, as in lme4. */

import type { Scans } from "../contract/scan.ts";
import type { Residuals, SquareResidual } from "../regression/dispersion.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { indexClusters } from "../regression/localClusters.ts";
import type { Modes } from "./clusterEffects.ts";
import {
	contributionOf,
	modeFrom,
	overClusters,
	type Passes,
	type Rows,
	scanClusters,
	scanSite,
	sumsAt,
} from "./clusters.ts";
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
	const own = withOwnWeights(model);
	return {
		degreesOfFreedom: model.data.records - beta.length - 1,
		deviance,
		sum: (square) =>
			overClusters(own, beta, { cluster, length: 1 }, (totals) =>
				addSquares(own, standardDeviation, square, totals),
			),
	};
}

/** Describes the intercepts of organizations, or of the clusters of a column. */
export function describeModes(model: GlmModel, { beta, standardDeviation }: RandomFit): Modes {
	const own = withOwnWeights(model);
	const start = () => findMode(own, standardDeviation);
	function* find(): Scans<number[][]> {
		if (model.data.design.grouping === undefined) return [[yield* scanSite(own, beta, start())]];
		const modes = yield* scanClusters(own, beta, yield* indexClusters(own.data, "grouping"), start);
		return modes.map((mode) => [mode]);
	}
	return { sizes: [standardDeviation || 1], find };
}

/** The prior competes with the weights as they are. */
function withOwnWeights(model: GlmModel): GlmModel {
	return { ...model, weightUnit: 1, maxExpected: model.maxExpected * model.weightUnit };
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
