/** A participant's vector for a query job, from records in memory. */
import { samplerDistanceOf } from "../../../../src/privacy/kernel/draws.ts";
import { unseal } from "../../../../src/privacy/kernel/sealing.ts";
import { type Queried, queryLocalVector } from "../../../../src/techniques/queries/localVector.ts";
import type { QueryPlan } from "../../../../src/techniques/queries/plan.ts";
import { withNoiseShare } from "../../../../src/techniques/queries/queryRound.ts";
import type { QuerySpec } from "../../../../src/techniques/queries/spec.ts";

export function contributeToQuery(records: Queried, spec: QuerySpec, plan: QueryPlan) {
	const { value, draws } = unseal(withNoiseShare(queryLocalVector(records, spec, plan), plan).result.output);
	return { vector: value.vector, samplerDistance: samplerDistanceOf(draws) };
}
