/** The releases that precede the job of a training on a file, and what each may cost. The job gets all that they leave. */
import type { DatasetSchema } from "../../src/data/schema.ts";
import { gaussian } from "../../src/privacy/accounting/events.ts";
import { decimal } from "../../src/privacy/budget/account.ts";
import type { Release } from "../../src/techniques/training/job/epsilonFit.ts";
import type { MeasuringPlan } from "../data/measuring/measuringPlan.ts";
import { type SizeQuery, sizeQueryEvent } from "../data/measuring/sizeQueries.ts";
import type { TrainOptions } from "./options.ts";

export interface Shares {
	/** The measurement of the schema, if there is one. */
	readonly schema?: Pick<MeasuringPlan, "epsilon" | "delta" | "noiseMultiplier"> | undefined;
	/** The epsilon of the record count, if the public size cannot stand in for it. */
	readonly sizeEpsilon?: number | undefined;
	/** The epsilon of the median number of rows per person, if it is measured. */
	readonly medianEpsilon?: number | undefined;
}

const SIZE_SHARE = 0.05;
/** It gives a count an error of about 35 records, which is precise enough for any job. */
const MAX_SIZE_EPSILON = 0.04;
const MEDIAN_SHARE = 0.025;
/** Below this product of persons and epsilon, the query for the median is likely to withhold its answer. */
const MIN_MEDIAN_SIGNAL = 50;
/** The smallest epsilon of a query. */
const MIN_MEDIAN_EPSILON = 1e-3;

/** @param measured the plan of the schema's measurement, if there is one */
export function sharesOf(
	{ epsilon, rowsPerPerson }: Pick<TrainOptions, "epsilon" | "rowsPerPerson">,
	{ derivation, person }: Pick<DatasetSchema, "derivation" | "person">,
	size: { readonly publicTrainingRows: number; readonly hasCapacity: boolean },
	measured?: Shares["schema"],
): Shares {
	const isCounted = derivation !== undefined || size.hasCapacity;
	const medianEpsilon = decimal(MEDIAN_SHARE * epsilon);
	const hasMedian =
		person !== undefined &&
		rowsPerPerson === undefined &&
		medianEpsilon >= MIN_MEDIAN_EPSILON &&
		size.publicTrainingRows * medianEpsilon >= MIN_MEDIAN_SIGNAL;
	return {
		schema: measured,
		...(isCounted && { sizeEpsilon: decimal(Math.min(SIZE_SHARE * epsilon, MAX_SIZE_EPSILON)) }),
		...(hasMedian && { medianEpsilon }),
	};
}

/** @throws AlthingError `query.invalid` if a query's epsilon is out of range */
export function releasesOf({ schema, sizeEpsilon, medianEpsilon }: Shares): Release[] {
	const query = (kind: SizeQuery, epsilon: number | undefined) =>
		epsilon === undefined ? [] : [{ event: sizeQueryEvent(kind, epsilon), epsilon, delta: 0 }];
	return [
		...(schema
			? [{ event: gaussian(schema.noiseMultiplier), epsilon: schema.epsilon, delta: schema.delta }]
			: []),
		...query("count", sizeEpsilon),
		...query("rowsPerPerson", medianEpsilon),
	];
}
