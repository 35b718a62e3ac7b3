/** The step "measure" at one organization: the noisy queries that the job's settings follow. Both read only the cohort. */
import { derivationKeysOf } from "#src/data/derivation/effectiveSchema.ts";
import type { RowCountsAnswer } from "#src/techniques/queries/rowCounts.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";
import type { JsonObject } from "../../api/common.ts";
import { hasCohortFlags } from "../cohort.ts";
import { type Prepared, paying, type Run } from "../run.ts";
import { buildCountQuery, selectLabeled } from "../shares.ts";
import type { Training } from "../train/trainingJob.ts";

/** More rows in a person's mean cost time and gain little. */
const MAX_MEDIAN_ROWS = 32;

/** Returns the training to plan, and the noisy size of its cohort if it has one. */
export async function measureAlone(
	run: Run,
	prepared: Prepared,
): Promise<Training & { readonly cohortSize?: number | undefined }> {
	const { dataset, schema, shares } = prepared;
	const size = await measureSize(run, prepared);
	const rowsPerPerson = run.options.rowsPerPerson ?? (await measureMedianRows(run, prepared));
	return {
		...{ dataset, schema, shares },
		options: { ...run.options, rowsPerPerson },
		countedRows: size && (1 - HELD_OUT_FRACTION) * size,
		cohortSize: schema.derivation && size,
	};
}

/** Returns the noisy number of records or persons that the job will use, or undefined if they need no count. */
async function measureSize(run: Run, prepared: Prepared): Promise<number | undefined> {
	const { sizeEpsilon } = prepared.shares;
	if (sizeEpsilon === undefined) return undefined;
	const answer = await ask(run, prepared, buildCountQuery(prepared.schema, sizeEpsilon), sizeEpsilon);
	const { counts, count } = answer as { counts?: number[]; count?: { value: number } };
	const cells = counts ?? [count!.value];
	const size = cells.reduce((sum, cell) => sum + cell, 0);

	// Three standard deviations of the sum of the counts' Laplace noise.
	if (hasCohortFlags(run.options) && size < (3 * Math.sqrt(2 * cells.length)) / sizeEpsilon)
		run.warnings.push(
			"The cohort may be empty, because its noisy count cannot be distinguished from zero. Check --where and the label.",
		);
	return Math.max(1, Math.round(size));
}

/** Returns the noisy median of the rows per person, or undefined if it has no budget or is lost in the noise. */
async function measureMedianRows(run: Run, prepared: Prepared): Promise<number | undefined> {
	const { medianEpsilon: epsilon } = prepared.shares;
	if (epsilon === undefined) return undefined;
	const query = {
		kind: "rowsPerPerson",
		...selectLabeled(prepared.schema),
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
