/** Which deliveries of a grown dataset a job reads at this organization. */
import { hasCode } from "#crypto/error.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { Budgets } from "../../budget/budgets.ts";
import type { Datasets, RegisteredDataset } from "../../data/datasets.ts";
import { withoutSpent } from "../../data/deliveries/selection.ts";
import { withPublicSizes } from "../../data/publicSize.ts";
import { costsOf } from "./budgetOutlook.ts";
import { requireCharter } from "./charterFloor.ts";
import { declaredSize, sizedFor } from "./declaredSize.ts";
import type { Judgement } from "./judgement.ts";
import { refusalByPolicy } from "./policyChecks.ts";

/** Returns the deliveries that can pay for all rounds of a job, or all if it cannot be planned. */
export async function affordableFor(
	{
		spec,
		charter,
		policy,
		plan,
		self,
		submitter,
		token,
		accepted,
	}: Pick<Judgement, "spec" | "charter" | "policy" | "plan" | "self" | "submitter" | "token" | "accepted">,
	whole: RegisteredDataset,
	budgets: Budgets,
): Promise<RegisteredDataset> {
	const { promise, bringsRecords } = traitsOf(spec);
	const costsOn = async (some: RegisteredDataset) => {
		if (bringsRecords?.(self) === false || refusalByPolicy(spec, policy) !== undefined) return [];
		const who = sizedFor(requireCharter(spec, charter), declaredSize(spec, withPublicSizes(some), self));
		return costsOf(await plan(spec, who), promise);
	};
	try {
		// Otherwise a spent period would refuse the job whose first charge begins the next.
		await budgets.renewDue(whole.name);
		return await withoutSpent(
			whole,
			{ budgets, analyst: submitter, token, accepted: accepted?.() ?? [] },
			costsOn,
		);
	} catch {
		// The job's other checks or its first charge meet the same error.
		return whole;
	}
}

export function rowsOf(records: Pick<RegisteredDataset, "trainingRows" | "heldOutRows">): number {
	return records.trainingRows + records.heldOutRows;
}

/** Returns the deliveries of an accepted job. Undefined if they are gone, which the job reports when it reads. */
export function pinnedIfPresent(
	datasets: Pick<Datasets, "get">,
	{ jobId, spec }: Pick<Judgement, "jobId" | "spec">,
): RegisteredDataset | undefined {
	try {
		return datasets.get(spec.data.set, jobId);
	} catch (error) {
		if (hasCode(error, "data.changed")) return undefined;
		throw error;
	}
}
