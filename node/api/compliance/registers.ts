/** The compliance registers: processing statements, data subject requests, and erasure. */

import { z } from "zod";
import type { Statement } from "#src/audit/declarations/statement.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import { type AffectedJob, affectedJobSchema } from "#src/compliance/registers/erasure.ts";
import type { RequestRecord } from "#src/compliance/registers/requests.ts";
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

export const erasureView = z.object({
	removes: z.array(z.string()).describe("The registered datasets that an erasure would withdraw now"),
	shared: z
		.array(z.string())
		.describe(
			"The datasets in `removes` that hold other records. Erasing them requires the `shared` parameter",
		),
	stops: z
		.array(z.object({ job: z.string(), name: z.string() }))
		.describe("The jobs that the erasure would stop"),
	jobs: z.array(affectedJobSchema),
	retrainable: z
		.array(
			z.object({
				job: z.string(),
				requested: z
					.object({ by: z.string(), start: z.string() })
					.optional()
					.describe("The request that awaits a second person; `start` is a model hash or `random`"),
			}),
		)
		.describe("The jobs that an earlier erasure affected, and that no other job replaces yet"),
	needsSecondPerson: z.boolean(),
});
export type ErasureView = z.infer<typeof erasureView>;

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
	/** Returns a warning for each job whose model or result contains erased records, by its ID. */
	erasureWarnings(): Promise<ReadonlyMap<string, string>>;
	/** Returns what erasing a dataset would reach, and what remains to be retrained. */
	erasure(dataset: string): Promise<ErasureView>;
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
