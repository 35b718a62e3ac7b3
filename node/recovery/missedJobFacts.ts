/** What follows from a job that another member has reported: its cost, what it may have revealed, and its view. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Charter } from "../../protocols/federation/index.ts";
import type { Evidence } from "../../protocols/recovery/messages.ts";
import { keysQueriedOf } from "../../src/catalog/keysQueried.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { disclosureOf, techniqueOf, traitsOf } from "../../src/catalog/techniques.ts";
import { exactItems } from "../../src/jobs/disclosure.ts";
import type { Participation } from "../../src/jobs/participation.ts";
import type { Cost } from "../../src/privacy/budget/balances.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import { unitOf } from "../../src/privacy/budget/units.ts";
import { type JobDetail, jobSummary } from "../api/jobs/jobs.ts";
import { costsOf } from "../jobs/admission/budgetOutlook.ts";
import { declaresSize, sizedFor } from "../jobs/admission/declaredSize.ts";
import type { Planner } from "../jobs/admission/judgement.ts";
import { answersExactly } from "../jobs/admission/policyChecks.ts";
import { listAskedMembers, listJobMembers } from "../jobs/admission/recipient.ts";
import { organizationsOf, participationOf } from "../jobs/admission/selection.ts";
import type { FormerJob } from "../jobs/formerJobs.ts";
import { organizationOf } from "../jobs/runs/jobEvents.ts";
import { jobDisclosure } from "../jobs/runtime/jobDisclosure.ts";

export interface ReportedJob extends Evidence {
	readonly jobId: string;
	readonly spec: ResolvedSpecification;
	readonly charter: Charter;
	readonly reportedBy: PeerId;
}

/** Returns the most that a job has revealed of this organization's records, besides its noised results. */
export function exposureOf({ spec, acceptance }: Pick<ReportedJob, "spec" | "acceptance">) {
	if (acceptance === undefined || traitsOf(spec).bringsRecords?.(acceptance.peer) === false)
		return { readsRecords: false, isExact: false, keys: 0 };

	const isExact = exactItems(disclosureOf(spec)).length > 0;
	return { readsRecords: true, isExact, keys: keysQueriedOf(spec, acceptance.peer) };
}

/**
 * Returns the cost of all of a job's rounds. The reported participants are not signed, so they count only if they make it
 * dearer than the plan that the former identity accepted.
 * @throws AlthingError as the planner, `budget.not_found`
 */
export async function wholeCostOf(
	job: Pick<ReportedJob, "spec" | "charter" | "acceptance" | "participants" | "largestSize">,
	plan: Planner,
	ledger: BudgetLedger,
): Promise<Cost[]> {
	const { spec, charter, acceptance, participants, largestSize } = job;
	const { promise } = traitsOf(spec);
	if (promise === undefined || !exposureOf(job).readsRecords) return [];

	async function costsFor(peers: readonly PeerId[], size: number | undefined): Promise<Cost[]> {
		const who: Participation = {
			...participationOf(spec, charter, peers.length),
			...organizationsOf(spec, peers),
		};
		const planned = await plan(spec, sizedFor(who, size));
		return withSlack(costsOf(planned, promise), planned.slack);
	}

	const members = listAskedMembers(spec, charter);
	const accepted = await costsFor(members, acceptance?.publicSize);
	const size = declaresSize(spec) ? largestSize : undefined;
	if (participants.length === members.length && size === acceptance?.publicSize) return accepted;

	// No node could have run a job for participants that it cannot plan for.
	const reported = await costsFor(participants, size).catch(() => []);
	const epsilonOf = (costs: Cost[]) => ledger.plans.epsilonAlone(spec.data.set, costs);
	return epsilonOf(reported) > epsilonOf(accepted) ? reported : accepted;
}

/** Adds a plan's bound on the extra delta of all its rounds to each partition, once. */
function withSlack(costs: readonly Cost[], slack = 0): Cost[] {
	return costs.map((cost) => {
		const isFirst = costs.find(({ partition }) => partition === cost.partition) === cost;
		return isFirst ? { ...cost, extraDelta: Math.max(cost.extraDelta, slack) } : cost;
	});
}

/** @param inBackup the job's details at the time of the backup, if it had begun */
export function formerJobOf(job: ReportedJob, inBackup: JobDetail | undefined): FormerJob {
	const { spec, proposal, acceptance } = job;
	const self = acceptance?.peer ?? proposal.submitter;
	const { isExact, keys } = exposureOf(job);
	const detail: JobDetail = {
		...(inBackup ?? detailOf(job, self)),
		state: "missed",
		decision: acceptance === undefined ? "pending" : "accepted",
		reason: reasonOf(job),
		awaited: undefined,
		expiresAt: undefined,
	};
	return {
		self,
		summary: jobSummary.parse(detail),
		detail,
		spec: proposal.spec,
		knownSince: new Date().toISOString(),
		mayHaveExactResult: acceptance !== undefined && answersExactly(spec, self),
		hasExactResult: isExact,
		missedKeys: keys,
	};
}

function reasonOf({ spec, charter, reportedBy, acceptance, end }: ReportedJob): string {
	const reporter = organizationOf(charter, reportedBy);
	if (acceptance === undefined && spec.recipient !== undefined)
		return "This organization submitted the job without records. The participants deliver its result only to the identity that this node had before its restore, so ask one of them for the report or the model.";
	if (acceptance === undefined)
		return `This organization submitted the job after its backup was taken. By the report of ${reporter}, it took no part.`;

	const outcome = end === undefined ? "as unfinished" : `as ${end.state}`;
	return `The job went on after this node's backup was taken, and counts at its whole cost. ${reporter} reports it ${outcome}. Ask a participant for its result.`;
}

function detailOf(job: ReportedJob, self: PeerId): JobDetail {
	const { jobId, spec, charter, proposal, participants } = job;
	const { rounds, promise } = traitsOf(spec);
	const { title } = techniqueOf(spec);
	return {
		id: jobId,
		name: spec.name,
		technique: spec.technique,
		...(title && { techniqueTitle: title }),
		dataset: spec.data.set,
		state: "missed",
		decision: "accepted",
		proposer: proposal.submitter,
		createdAt: proposal.createdAt,
		round: 0,
		rounds,
		spec: JSON.parse(JSON.stringify(spec)),
		...(promise && {
			promise: {
				mechanism: promise.mechanism,
				epsilon: promise.epsilon,
				delta: promise.delta,
				...unitOf(promise),
			},
		}),
		disclosure: jobDisclosure(job, self),
		participants: listJobMembers({ spec, charter }).map(({ peer, organization }) => ({
			peer,
			organization,
			decision: participants.includes(peer) ? "accepted" : "pending",
		})),
		history: [],
	};
}
