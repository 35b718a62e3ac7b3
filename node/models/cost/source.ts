/** A release that a model contains, with what is needed to compose it. */
import type { CostPart } from "#src/learning/formats/modelCostSchema.ts";
import type { Guarantee } from "#src/privacy/budget/composition.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { Loss } from "#src/privacy/budget/loss.ts";
import type { ModelSpec } from "../jobModel.ts";

export interface Source extends CostPart {
	/** Absent for a part with a gap. */
	readonly unit?: string;
	/** Present for a federated release per person. */
	readonly sitesPerPerson?: number | undefined;
	/** The loss of a release that reads every record. Trainings and tunings are charged by partition instead. */
	readonly loss?: Loss | undefined;
}

/** What went into a job's schema or settings. */
export interface Origin {
	readonly sources: readonly Source[];
	readonly notProtected: readonly string[];
	/** The limit that was fixed for the job and the releases before it, if they were planned together. */
	readonly planned?: Guarantee | undefined;
}

/** A job whose origin is looked up. */
export interface TracedJob {
	readonly id: string;
	readonly spec: ModelSpec;
	readonly ledger: BudgetLedger;
	/** The account that paid for it here. */
	readonly account: string | undefined;
	/** ISO time of its first charge here. The submitter's own time is not trusted. */
	readonly beganAt: string;
}

/** Whether a local release was charged before a job began. */
export function precedes({ id, at }: { readonly id: string; readonly at: string }, job: TracedJob): boolean {
	return (job.ledger.jobs.firstCharge(id)?.at ?? at) <= job.beganAt;
}

/** Whether a release was charged to the same records as a job, under any name. */
export function sharesRecords({ id }: { readonly id: string }, job: TracedJob): boolean {
	return job.account !== undefined && job.ledger.jobs.firstCharge(id)?.account === job.account;
}
