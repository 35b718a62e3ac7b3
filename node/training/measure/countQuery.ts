/** The step "measure" at one organization: the noisy count that the job's settings follow. It reads only the cohort. */
import { derivationKeysOf } from "#src/data/derivation/effectiveSchema.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";
import type { JsonObject } from "../../api/common.ts";
import { hasCohortFlags } from "../cohort.ts";
import { type Prepared, paying, type Run } from "../run.ts";
import { buildCountQuery } from "../shares.ts";
import type { Training } from "../train/trainingJob.ts";

/** Returns the training to plan, and the noisy size of its cohort if it has one. */
export async function measureAlone(
	run: Run,
	prepared: Prepared,
): Promise<Training & { readonly cohortSize?: number | undefined }> {
	const { dataset, schema, shares } = prepared;
	const size = await measureSize(run, prepared);
	return {
		...{ dataset, schema, shares },
		options: run.options,
		countedRows: size && (1 - HELD_OUT_FRACTION) * size,
		cohortSize: schema.derivation && size,
	};
}

/** Returns the noisy number of records or persons that the job will use, or undefined if they need no count. */
async function measureSize(run: Run, { dataset, schema, shares }: Prepared): Promise<number | undefined> {
	const { sizeEpsilon } = shares;
	if (sizeEpsilon === undefined) return undefined;
	const { where, derive } = derivationKeysOf(schema);
	const cohort = { ...(where && { where }), ...(derive && { derive: derive as JsonObject[] }) };
	const { answer } = await paying(run, { part: "size", epsilon: sizeEpsilon }, () =>
		run.client.call("query.ask", { dataset, ...cohort, query: buildCountQuery(schema, sizeEpsilon) }),
	);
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
