/** Turns the noisy sum into a query's answer. This is post-processing, so it costs no privacy. */
import { AlthingError } from "#crypto/error.ts";
import type { Bounds } from "../../data/features/featureColumns.ts";
import type { ContributionBounds } from "../../jobs/keys/contributionBounds.ts";
import type { AnswerWarning } from "../../jobs/results/answerWarnings.ts";
import { type ColumnsAnswer, columnsAnswer } from "./columnGrids.ts";
import { countEstimate, type Estimate, gaussianLaw, linearEstimate, type NoiseLaw } from "./estimate.ts";
import { grainOf } from "./grain.ts";
import { type MomentAnswer, meanAnswer, varianceAnswer } from "./moments.ts";
import { type QueryPlan, withPlannedCap } from "./plan.ts";
import { type QuantilesAnswer, quantilesAnswer } from "./quantiles.ts";
import { type RowCountsAnswer, rowCountsAnswer } from "./rowCounts.ts";
import type { QuerySpec } from "./spec.ts";
import {
	type ContingencyAnswer,
	contingencyAnswer,
	type HistogramAnswer,
	histogramAnswer,
	type TopKAnswer,
	topKAnswer,
} from "./tables.ts";
import { sumScale, VALUE_ROUNDING } from "./values.ts";

export interface Caveats {
	/** The bounds that the column's values were clamped to. */
	readonly clampedTo?: Bounds;
	/** Present if the unit of privacy is the person: the bounds on each person's contribution. */
	readonly person?: ContributionBounds;
	readonly warnings?: readonly AnswerWarning[];
}

export type QueryAnswer = Caveats & Estimates;

type Estimates =
	| { readonly kind: "count"; readonly count: Estimate }
	| { readonly kind: "persons"; readonly persons: Estimate }
	| RowCountsAnswer
	| { readonly kind: "sum"; readonly sum: Estimate }
	| MomentAnswer<"mean">
	| MomentAnswer<"variance">
	| HistogramAnswer
	| ColumnsAnswer
	| ContingencyAnswer
	| QuantilesAnswer
	| TopKAnswer;

/**
 * Computes the answer to a federated query.
 * @param sum of the survivors' noisy vectors, decoded to signed integers
 * @param survivors the number of noise shares in the sum
 * @throws AlthingError `query.wrong_length`
 */
export function releaseQuery(
	spec: QuerySpec,
	plan: QueryPlan,
	sum: Int32Array | Float64Array,
	survivors: number,
): QueryAnswer {
	if (sum.length !== plan.length) {
		throw new AlthingError(
			"query.wrong_length",
			`The sum has ${sum.length} coordinates, but the query's plan has ${plan.length}.`,
		);
	}
	const units = plan.unitsPerRecord;
	const law = gaussianLaw((plan.sigmaLocal * Math.sqrt(survivors)) / units, survivors / (2 * units));
	return answerFrom(
		withPlannedCap(spec, plan),
		law,
		Float64Array.from(sum, (value) => value / units),
		survivors * plan.recordCap,
	);
}

/**
 * @param values the noisy vector in records: what one record can add to a coordinate is 1
 * @param maxRecords public bound on the records or persons in the sum, each of whose values was rounded
 */
export function answerFrom(
	spec: QuerySpec,
	law: NoiseLaw,
	values: Float64Array,
	maxRecords: number,
): QueryAnswer {
	const valueRounding = law.valueRounding ?? grainOf(spec) * VALUE_ROUNDING;
	switch (spec.kind) {
		case "count":
			return { kind: "count", count: countEstimate(law, values[0]!) };
		case "persons":
			return { kind: "persons", persons: countEstimate(law, values[0]!) };
		case "rowsPerPerson":
			return rowCountsAnswer(spec.fractions, law, values);
		case "sum": {
			const scale = sumScale(spec);
			const estimate = linearEstimate(law, {
				value: values[0]! * scale,
				standardError: law.standardDeviation * scale,
				rounding: (law.rounding + maxRecords * valueRounding) * scale,
			});
			return { kind: "sum", sum: estimate };
		}
		case "mean":
			return meanAnswer(spec, { ...law, valueRounding }, [values[0]!, values[1]!]);
		case "variance":
			return varianceAnswer(spec, { ...law, valueRounding }, [values[0]!, values[1]!, values[2]!]);
		case "histogram":
			return histogramAnswer(spec, law, values);
		case "contingencyTable":
			return contingencyAnswer(spec, law, values);
		case "columns":
			return columnsAnswer(spec.columns, law.standardDeviation, values);
		case "topK":
			return topKAnswer(spec, law, values);
		case "quantiles":
			return quantilesAnswer(spec, law, values);
	}
}
