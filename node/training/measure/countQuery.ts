/** The noisy queries from which a training on a file chooses its settings. Both read only the cohort. */
import { derivationKeysOf } from "../../../src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { RowCountsAnswer } from "../../../src/techniques/queries/rowCounts.ts";
import { parseQuerySpec } from "../../../src/techniques/queries/spec.ts";
import type { JsonObject } from "../../api/common.ts";
import { type Prepared, paying, type Run } from "../run.ts";

/** More rows in a person's mean cost time and gain little. */
const MAX_MEDIAN_ROWS = 32;

/**
 * Counts records per class, or in total for a numeric label. A person counts once, with one row drawn at random.
 * @throws AlthingError `query.invalid` if the node would refuse the query
 */
export function countQuery(schema: DatasetSchema, epsilon: number): JsonObject {
	const { label, person } = schema;
	const asked: JsonObject =
		label.kind === "class"
			? { kind: "histogram", by: { column: label.column, categories: label.classes } }
			: { kind: "count", ...withLabel(schema) };
	const query = {
		...asked,
		privacy: { epsilon, ...(person !== undefined && { unit: "person", rowsPerPerson: 1 }) },
	};
	parseQuerySpec(query);
	return query;
}

/** A label that the job chooses may be null, and training leaves such rows out. */
function withLabel({ label, derivation }: DatasetSchema): JsonObject {
	if (derivation === undefined || label.kind !== "number") return {};
	return { where: [{ column: label.column, between: [-Number.MAX_VALUE, Number.MAX_VALUE] }] };
}

/** Returns the noisy number of records or persons that the job will use, or undefined if they need no count. */
export async function noisySize(run: Run, prepared: Prepared): Promise<number | undefined> {
	const { sizeEpsilon } = prepared.shares;
	if (sizeEpsilon === undefined) return undefined;
	const answer = await ask(run, prepared, countQuery(prepared.schema, sizeEpsilon), sizeEpsilon);
	const { counts, count } = answer as { counts?: number[]; count?: { value: number } };
	const cells = counts ?? [count!.value];
	const size = cells.reduce((sum, cell) => sum + cell, 0);

	// Three standard deviations of the sum of the counts' Laplace noise.
	if (prepared.schema.derivation !== undefined && size < (3 * Math.sqrt(2 * cells.length)) / sizeEpsilon)
		run.warnings.push("Within the noise of its count, the cohort is empty. Check --where and the label.");
	return Math.max(1, Math.round(size));
}

/** Returns the noisy median of the rows per person, or undefined if it has no budget or is lost in the noise. */
export async function medianRows(run: Run, prepared: Prepared): Promise<number | undefined> {
	const { medianEpsilon: epsilon } = prepared.shares;
	if (epsilon === undefined) return undefined;
	const query = {
		kind: "rowsPerPerson",
		...withLabel(prepared.schema),
		privacy: { epsilon, unit: "person" },
	};
	const { quantiles } = (await ask(run, prepared, query, epsilon)) as unknown as RowCountsAnswer;
	return quantiles === null ? undefined : Math.min(MAX_MEDIAN_ROWS, quantiles[0]!.value);
}

async function ask(
	run: Run,
	{ dataset, schema }: Prepared,
	query: JsonObject,
	epsilon: number,
): Promise<JsonObject> {
	const { where, derive } = derivationKeysOf(schema);
	const cohort = { ...(where && { where }), ...(derive && { derive: derive as JsonObject[] }) };
	const { answer } = await paying(run, { part: "size", epsilon }, () =>
		run.client.call("query.ask", { dataset, ...cohort, query }),
	);
	return answer;
}
