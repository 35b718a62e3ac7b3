/** What admission needs of standing approvals (node/approvals), and what a job takes of one. */

import type { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JobStart } from "#protocols/agreement/index.ts";
import { NO_SHARE } from "#src/audit/approvalBook.ts";
import type { NewEntry } from "#src/audit/entry.ts";
import type { Share, StandingUse } from "#src/audit/entryTypes/approvals.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { PlannedJob, Plans } from "#src/privacy/budget/plans.ts";
import { exactDisclosureOf } from "./charterFloor.ts";
import type { NotedPart } from "./studyNotes.ts";

/** A job that has passed every check, as a standing approval sees it. */
export interface Claim {
	readonly jobId: string;
	readonly spec: ResolvedSpecification;
	readonly federationId: string;
	readonly submitter: PeerId;
	/** Whether the charter in force has the submitter. A job can name the version before. */
	readonly isFromMember: boolean;
	readonly share: Share;
}

export interface Standing {
	/** Returns the approval that covers a job now. Nothing may be awaited between this and the job's acceptance. */
	covering(claim: Claim): StandingUse | undefined;
	/** Counts an answer at once, while its audit entry is being written. */
	noteDecision(entry: NewEntry<"job.accepted" | "job.refused">): void;
	/** The ids of the jobs under an approval whose share is not final. */
	unsettled(): string[];
	/**
	 * Makes the share of an ended job final, or returns it if the job never started here.
	 * @param parts of a study, in their order. Each keeps the share of the analyses that it adds
	 */
	settle(
		job: Pick<Claim, "jobId" | "spec">,
		hasStarted: boolean,
		parts?: readonly NotedPart[],
	): Promise<void>;
	/** Returns why a job that was accepted under an approval must not use the records now. */
	refusalOf(job: Pick<Claim, "jobId" | "spec">): Promise<AlthingError | undefined>;
}

/**
 * Returns what a job takes of an approval. A partly exact job takes both epsilon and an exact analysis.
 * @param planned what it charges this organization
 */
export function shareOf(
	spec: ResolvedSpecification,
	self: PeerId,
	planned: PlannedJob | undefined,
	ledger: { readonly plans: Pick<Plans, "epsilonAlone"> },
): Share {
	if (traitsOf(spec).bringsRecords?.(self) === false) return NO_SHARE;

	const stated = statedShare(spec, self);
	const charged =
		planned && isUnderstated(planned.costs) ? ledger.plans.epsilonAlone(planned.dataset, planned.costs) : 0;
	return { ...stated, epsilon: Math.max(stated.epsilon, charged) };
}

/** As {@link shareOf}, by the job's own epsilon. The budget may charge more. */
export function statedShare(spec: ResolvedSpecification, self: PeerId): Share {
	const { promise, bringsRecords, analyses = 1 } = traitsOf(spec);
	if (bringsRecords?.(self) === false) return NO_SHARE;

	return {
		epsilon: promise?.epsilon ?? 0,
		delta: promise?.delta ?? 0,
		exactAnalyses: promise === undefined || exactDisclosureOf(spec) !== undefined ? analyses : 0,
	};
}

/** Whether costs are higher for a record than their job states, as with an epsilon per organization or per recipient. */
function isUnderstated(costs: PlannedJob["costs"]): boolean {
	return costs.some(({ stated }) => stated !== undefined);
}

/**
 * Whether a job's certified participants include a member. This asks the agreement, because the job's runtime hears of
 * a start only once it is durable, and by then the agreement has already closed.
 */
export function hasStartedWith(
	peer: PeerId,
	{ started }: { readonly started: { readonly start: JobStart } | undefined },
): boolean {
	return started?.start.participants.some(({ response }) => response.peer === peer) ?? false;
}
