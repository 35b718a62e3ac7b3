/** The releases that precede the job of a training on a file, and what each may cost. The job gets all that they leave. */
import type { DatasetSchema } from "../../src/data/schema.ts";
import { gaussian } from "../../src/privacy/accounting/events.ts";
import { decimal } from "../../src/privacy/budget/account.ts";
import { parseQuerySpec } from "../../src/techniques/queries/spec.ts";
import type { Release } from "../../src/techniques/training/job/epsilonFit.ts";
import type { JsonObject } from "../api/common.ts";
import type { SchemaMeasurement } from "../data/measuring/schemaMeasurements.ts";
import { sizeQueryEvent } from "../data/measuring/sizeQueries.ts";
import type { TrainOptions } from "./options.ts";

export type Measurement = Pick<SchemaMeasurement, "epsilon" | "delta" | "noiseMultiplier">;

export interface Shares {
	/** The measurements of the schema, whether this command or an earlier one paid for them. */
	readonly measurements: readonly Measurement[];
	/** The epsilon of the record count, if the public size cannot stand in for it. */
	readonly sizeEpsilon?: number | undefined;
}

const SIZE_SHARE = 0.05;
/** It gives a count an error of about 35 records, which is precise enough for any job. */
const MAX_SIZE_EPSILON = 0.04;

/** @throws AlthingError `query.invalid` if the node would refuse the count */
export function planShares(
	{ epsilon, federation }: Pick<TrainOptions, "epsilon" | "federation">,
	schema: DatasetSchema,
	size: { readonly hasCapacity: boolean },
	measurements: readonly Measurement[] = [],
): Shares {
	// In a federation, the members count their records together.
	if (epsilon === undefined || federation) return { measurements };

	const hasCohort = schema.derivation !== undefined;
	const sizeEpsilon =
		hasCohort || size.hasCapacity ? decimal(Math.min(SIZE_SHARE * epsilon, MAX_SIZE_EPSILON)) : undefined;
	if (sizeEpsilon !== undefined) parseQuerySpec(buildCountQuery(schema, sizeEpsilon));

	return { measurements, ...(sizeEpsilon && { sizeEpsilon }) };
}

/** @throws AlthingError `query.invalid` if a query's epsilon is out of range */
export function listReleases({ measurements, sizeEpsilon }: Shares): Release[] {
	return [
		...measurements.map(({ noiseMultiplier, epsilon, delta }) => ({
			event: gaussian(noiseMultiplier),
			epsilon,
			delta,
		})),
		...(sizeEpsilon === undefined
			? []
			: [{ event: sizeQueryEvent("count", sizeEpsilon), epsilon: sizeEpsilon, delta: 0 }]),
	];
}

/** Counts records per class, or in total for any other label. A person counts once, with one row drawn at random. */
export function buildCountQuery(schema: DatasetSchema, epsilon: number): JsonObject {
	const { label, person } = schema;
	const asked: JsonObject =
		label.kind === "class"
			? { kind: "histogram", by: { column: label.column, categories: label.classes } }
			: { kind: "count", ...selectLabeled(schema) };
	return {
		...asked,
		privacy: { epsilon, ...(person !== undefined && { unit: "person", rowsPerPerson: 1 }) },
	};
}

/** Returns the condition for the rows with a numeric label or a time. Training leaves the others out. */
function selectLabeled({ label, derivation }: DatasetSchema): JsonObject {
	if (derivation === undefined || (label.kind !== "number" && label.kind !== "survival")) return {};
	return { where: [{ column: label.column, between: [-Number.MAX_VALUE, Number.MAX_VALUE] }] };
}
