/** The compliance registers: processing statements, data subject requests, and erasure. */

import type { Statement } from "../../../src/audit/declarations/statement.ts";
import type { FactsOf } from "../../../src/audit/entry.ts";
import type { AffectedJob } from "../../../src/compliance/registers/erasure.ts";
import type { RequestRecord } from "../../../src/compliance/registers/requests.ts";
import type { CallContext } from "../call.ts";
import type { JobDetail, JobSummary } from "../jobs/jobs.ts";

export interface NewRequest extends Pick<FactsOf<"request.received">, "law" | "right"> {
	/** Default: today. */
	readonly receivedOn?: string | undefined;
	readonly dataset?: string | undefined;
}

export interface Erased {
	/** The dataset, and the other datasets in its budget account. */
	readonly removed: string[];
	readonly stopped: string[];
	readonly jobs: AffectedJob[];
}

export interface Retraining {
	readonly job: string;
	/**
	 * The hash of the starting model, or `random`. Defaults to the job's original starting model or its
	 * replacement.
	 */
	readonly start?: string | undefined;
}

/** `actor` is the name of the caller's token. A dataset that was never registered throws `data.not_found`. */
export interface RegisterService {
	statement(dataset: string): Promise<Statement>;
	/** Updates a dataset's processing statement. Omitted keys keep their values. */
	state(dataset: string, changes: Statement, actor: string): Promise<Statement>;
	requests(): Promise<RequestRecord[]>;
	openRequest(request: NewRequest, actor: string): Promise<RequestRecord>;
	extendRequest(reference: string, actor: string): Promise<RequestRecord>;
	closeRequest(answer: FactsOf<"request.closed">, actor: string): Promise<RequestRecord>;
	affected(dataset: string): Promise<AffectedJob[]>;
	erase(
		dataset: string,
		reference: string | undefined,
		context: CallContext,
		shared?: boolean,
	): Promise<Erased>;
	retrain(
		retraining: Retraining,
		context: CallContext,
	): Promise<{ job: JobSummary & Pick<JobDetail, "notices">; withOwnRecords: boolean }>;
}
