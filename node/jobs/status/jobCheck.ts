/** Dry run of a job submission. Nothing is signed, sent, charged or stored, and no record is read. */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { derivationOf, traitsOf } from "#src/catalog/techniques.ts";
import { noteUnsetValues } from "#src/catalog/unsetValues.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { unitOf } from "#src/privacy/budget/units.ts";
import type { JsonObject } from "../../api/common.ts";
import type { JobCheck } from "../../api/jobs/jobStatus.ts";
import type { SubmittedJob } from "../../api/jobs/jobs.ts";
import type { TrainingPlanView } from "../../api/jobs/trainingPlan.ts";
import { spentNotices } from "../../data/deliveries/selection.ts";
import { rangeField } from "../../data/delivery.ts";
import { exactDisclosureOf } from "../admission/charterFloor.ts";
import type { JobDecisions } from "../decisions/index.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import { jobDisclosure } from "../runtime/jobDisclosure.ts";
import { beyondQuorumNotes } from "./membersNeeded.ts";
import { dependsOnSubmitter } from "./schemaFit.ts";
import { UNAPPROVED } from "./unapproved.ts";

/** A job as it would be signed, planned for all members. */
export interface Draft {
	readonly spec: ResolvedSpecification;
	readonly charter: Charter;
	readonly submitter: PeerId;
	/** The access token that would submit it. */
	readonly token?: string | undefined;
	/** Whether an admin would submit it. */
	readonly isFromAdmin?: boolean;
	readonly who: Participation;
	readonly plan: JobPlan;
	/** Warnings for the submitter. */
	readonly notices: string[];
	/** Remarks for the submitter that are not warnings. */
	readonly notes?: string[];
	/** For a training job without `model`, what the planner chose. */
	readonly planned?: TrainingPlanView;
}

type Problem = JobCheck["problems"][number];

/** The file name that errors use for a job submitted over RPC. */
const FILE = "job";

/** The job key that each refusal code refers to, for messages that do not start with a key. */
const KEY_BY_CODE: Readonly<Record<string, string>> = {
	"budget.exceeded": "privacy.epsilon",
	"train.epsilon_too_small": "privacy.epsilon",
	"policy.epsilon": "privacy.epsilon",
	"policy.delta": "privacy.delta",
	"policy.unit": "privacy.unit",
	"budget.unit": "privacy.unit",
	"policy.technique": "technique",
	"federation.not_member": "technique",
	"budget.frozen": "data.set",
	"budget.expired": "data.set",
	"job.unknown_data": "data.set",
	"job.schemas_differ": "data.set",
	"policy.data": "data.set",
	"policy.no_data": "data.set",
	"policy.few_records": "data.set",
	"job.model_mismatch": "model",
	"policy.model_size": "model",
};

/** @param judge checks a parsed job; may throw the same errors as submitting it */
export async function checkJobFile(
	text: string,
	judge: (spec: JsonObject) => Promise<JobCheck>,
): Promise<JobCheck> {
	let spec: JsonObject = {};
	let found: JobCheck;
	try {
		spec = { ...parseOpenJob(text, FILE) };
		found = await judge(spec);
		const notes = [...(found.notes ?? []), ...noteUnsetValues(text)];
		if (notes.length > 0) found = { ...found, notes };
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		found = { problems: problemsOf(error) };
	}
	if (found.problems.length === 0) return { ...found, spec };
	const problems = found.problems.map((problem) => withKey(problem, spec));
	return { ...found, problems, ...(isLeftToOthers(found) && { spec }) };
}

/** Whether this organization only lacks the dataset, and the job needs fewer than all members. */
function isLeftToOthers({ problems, schemas }: JobCheck): boolean {
	const lacksData = problems.every(({ code }) => code === "policy.no_data");
	return lacksData && schemas !== undefined && schemas.needed < schemas.members.length;
}

function judgedOf({ spec, charter, submitter, token, isFromAdmin }: Draft) {
	return { jobId: "draft", spec, charter, token, isFromAdmin, proposal: { submitter } };
}

/**
 * Warns the submitter if its own organization will refuse the job, and says whether the others can still run it.
 * @throws AlthingError `job.refused_by_policy` at a recipient, which has no later occasion to refuse
 */
export async function ownRefusal(
	draft: Draft,
	decisions: Pick<JobDecisions, "judge">,
): Promise<Pick<SubmittedJob, "notices" | "cannotRun">> {
	// The job's own decision reports an error.
	const verdict = await decisions.judge.judge(judgedOf(draft), draft.plan).catch(() => undefined);
	if (verdict?.decision !== "refuse") return {};

	const { code, reason } = verdict;
	if (draft.spec.recipient !== undefined)
		throw new AlthingError(
			"job.refused_by_policy",
			`The job was not submitted, because this organization would not accept its result: ${reason.replace(/\.$/, "")}.`,
			{ because: code },
		);
	const notices = [`This organization will refuse the job: ${reason.replace(/\.$/, "")}.`];
	if (dependsOnSubmitter(draft)) return { notices, cannotRun: { code, message: reason } };
	// It is usual to submit a job for other members' records.
	return code === "policy.no_data" ? {} : { notices };
}

/** Checks a draft against this organization's policy, data and budget. */
export async function judgeDraft(
	draft: Draft,
	decisions: Pick<JobDecisions, "judge" | "costs">,
): Promise<JobCheck> {
	const { spec, charter, submitter, plan, planned } = draft;
	const { who: drafted, notices: ofDraft, notes: remarks = [] } = draft;
	const job = judgedOf(draft);
	const verdict = await decisions.judge.judge(job, plan);
	const { promise, rounds, finishesEarly, model } = traitsOf(spec);
	const derivation = derivationOf(spec, (peer) => organizationOf(charter, peer));
	const budget = decisions.costs.costOf(spec, plan, verdict.dataset);
	const { deliveries } = rangeField(verdict.dataset);
	const who = deliveries ? decisions.costs.expected(spec, charter, verdict.dataset) : drafted;
	const notices = [...ofDraft, ...spentNotices(spec.data.set, deliveries)];
	const notes = [...remarks, ...(spec.waitFor === "quorum" ? beyondQuorumNotes(job) : [])];
	const usesOwnRecords = verdict.decision === "accept" && spec.recipient === undefined;
	const isUnapproved = usesOwnRecords && exactDisclosureOf(spec) !== undefined;
	const problems = verdict.decision === "refuse" ? [{ code: verdict.code, message: verdict.reason }] : [];
	return {
		problems,
		...(problems.length > 0 &&
			dependsOnSubmitter({ spec, charter, submitter }) && { cannotRun: problems[0] }),
		...(notes.length === 0 ? {} : { notes }),
		...(isUnapproved && { unapprovedNote: UNAPPROVED }),
		...(notices.length === 0 ? {} : { notices }),
		...(planned && { plan: planned }),
		cost: {
			participants: who.participants,
			rounds,
			...(finishesEarly && { finishesEarly }),
			parameters: model?.parameters(),
			messageBytes: plan.messageBytes,
			...(plan.ring && { ring: plan.ring }),
			promise: promise && { ...promise, ...unitOf(promise) },
			disclosure: jobDisclosure(job, submitter),
			...(derivation.length === 0 ? {} : { derivation }),
			budget,
			...(budget && { ledgerEpsilon: decisions.costs.ledgerEpsilonOf(spec, plan) }),
			...(who.largestSize !== undefined && { declaredSize: who.largestSize }),
		},
	};
}

function problemsOf({ code, message, facts }: AlthingError): Problem[] {
	const { problems, key, line, analysis } = facts as Partial<Problem> & {
		problems?: Omit<Problem, "code">[];
	};
	if (code === "job.invalid_file" && problems !== undefined) return problems.map((one) => ({ ...one, code }));
	return [
		{ code, message: message.replace(/^job(:\d+:\d+)?: /, ""), key, line, ...(analysis && { analysis }) },
	];
}

function withKey(problem: Problem, spec: JsonObject): Problem {
	const key = problem.key || (/^[a-z]+(\.\w+)+/.exec(problem.message)?.[0] ?? KEY_BY_CODE[problem.code]);
	// A query job has its privacy parameters under `query`.
	return { ...problem, key: "query" in spec && key?.startsWith("privacy.") ? `query.${key}` : key };
}
