/**
 * Charges the organization's own jobs that had not ended at the time of the backup. They may have run to their end before
 * the node was lost, and no other member can report them.
 */
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { missedChargeId } from "../../src/privacy/budget/attribution.ts";
import type { ChargeRequest } from "../../src/privacy/budget/charges.ts";
import type { Budgets } from "../budget/budgets.ts";
import type { LocalParts } from "../daemon/data.ts";
import { createPlanner } from "../daemon/recovery.ts";
import type { Jobs } from "../jobs/jobs.ts";
import { wholeCostOf } from "../recovery/missedJobFacts.ts";
import { costSchema } from "../recovery/missedJobs.ts";

/**
 * Returns the charges that bring a job to its whole cost.
 * @returns none if it was not accepted, is not private, or cannot be read or planned
 */
export async function priceOwnJob(
	runner: Jobs,
	jobId: string,
	{ pool, data }: LocalParts,
): Promise<ChargeRequest[]> {
	const { ledger } = data.budgets;
	try {
		const { spec, charter, proposal, self, agreement } = await runner.open(jobId);
		const acceptance = agreement.ownResponse;
		if (!acceptance?.accept) return [];

		const job = { spec, charter, acceptance, participants: [self], largestSize: acceptance.publicSize ?? 1 };
		const whole = await wholeCostOf(job, createPlanner(pool), ledger);
		return ledger.unpaid(jobId, whole).map((cost, index) => ({
			...costSchema.parse(cost),
			dataset: spec.data.set,
			jobId,
			round: Math.max(0, traitsOf(spec).rounds - 1),
			attempt: 0,
			analyst: proposal.submitter,
			chargeId: missedChargeId(jobId, `${index}`),
		}));
	} catch (error) {
		// The restore lists the job among those that the operator must account for.
		if (error instanceof AlthingError) return [];
		throw error;
	}
}

/** Makes the charges, even past a limit. A renewal that is due comes first, so that it does not clear them. */
export async function chargeOwnJobs(budgets: Budgets, requests: readonly ChargeRequest[]): Promise<void> {
	for (const { dataset } of requests)
		await budgets.renewDue(dataset).catch((error: unknown) => {
			// Its parent cannot reserve another period, so it stays in the one that counts the job.
			if (!hasCode(error, "budget.exceeded")) throw error;
		});
	await budgets.missed.charge(requests, "present");
}
