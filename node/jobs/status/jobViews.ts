/** Converts a job and its rounds to the admin RPC's views. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import { distinctName } from "#src/audit/memberNames.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { disclosureOf, presentJob, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { mayDisclose } from "#src/jobs/disclose.ts";
import { personNotice } from "#src/jobs/keyedPersons.ts";
import type { ShownProgress } from "#src/jobs/progress.ts";
import { warningsField, warningsIn } from "#src/jobs/results/answerWarnings.ts";
import { coverageSummary, coverageWarnings, coveredMembers } from "#src/jobs/results/coverage.ts";
import type { ResultPart } from "#src/jobs/results/presentation.ts";
import { warnOfSmallCounts } from "#src/jobs/stored/studies.ts";
import { isComputedAs040 } from "#src/jobs/stored/trainings.ts";
import { unitOf } from "#src/privacy/budget/units.ts";
import { isMeasuring } from "#src/techniques/queries/followedBy.ts";
import { partOf } from "#src/techniques/study/held/studyPart.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { JsonObject, Role } from "../../api/common.ts";
import type { JobDetail, JobSummary, RoundView } from "../../api/jobs/jobs.ts";
import { evaluationView } from "../../models/evaluationView.ts";
import { selectStoredRound } from "../../models/storedMetrics.ts";
import type { PeerState } from "../../network/port.ts";
import { cohortSecurityOf } from "../admission/cohortSecurity.ts";
import { listJobMembers } from "../admission/recipient.ts";
import type { FinishedRound } from "../runs/run.ts";
import { assumedCorruptIn, jobDisclosure } from "../runtime/jobDisclosure.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { JobStates } from "../state/jobStates.ts";
import type { MemberAnswer } from "../state/memberAnswers.ts";
import {
	describeAbsentColumns,
	describeMisfit,
	listNamedCategories,
	nameAbsentColumns,
} from "./fileNotices.ts";
import { coverageOf } from "./jobCoverage.ts";

/** Stands for the answer of a job's recipient, which gives none. */
const RECEIVES: MemberAnswer = { accept: true, reason: "contributes no records, and receives the result" };

/** @param roundsOver the number of stored rounds, used if the job has no run */
export function summaryOf(job: JobRuntime, states: JobStates, roundsOver: number): JobSummary {
	const { jobId, spec, proposal } = job;
	const own = job.isRecipient ? RECEIVES : job.agreement.ownResponse;
	const { title, tracked, alone } = techniqueOf(spec);
	const reason = states.reasonOf(jobId);
	const { rounds, finishesEarly, reportsProgress } = traitsOf(spec);
	const state = states.of(jobId);
	const round = Math.min(job.run?.round ?? roundsOver, rounds);
	const without = state === "completed" && !alone ? absentFrom(job) : [];
	const claim = partOf(spec);
	return {
		id: jobId,
		name: spec.name,
		technique: spec.technique,
		...(title && { techniqueTitle: title }),
		...(tracked && { tracked }),
		...(alone && { singleOrganization: alone }),
		...(isMeasuring(spec) && { measuresColumns: true as const }),
		...(claim && { partOf: claim.job }),
		dataset: spec.data.set,
		state,
		decision: own === undefined ? "pending" : own.accept ? "accepted" : "rejected",
		proposer: proposal.submitter,
		createdAt: proposal.createdAt,
		...(without.length > 0 && { without }),
		round,
		rounds: finishesEarly && state === "completed" ? round : rounds,
		...(finishesEarly && state !== "completed" && { finishesEarly }),
		...(reportsProgress && { progress: showProgress(job, state) }),
		...(reason === undefined ? {} : { reason }),
	};
}

function showProgress({ run }: JobRuntime, state: JobSummary["state"]): ShownProgress {
	if (state === "completed") return { phase: "finished" };
	if (state === "proposed" || state === "queued") return { phase: "not started" };

	const progress = run?.progress?.();
	if (state === "running") return progress ?? { phase: "starting" };
	return { phase: state === "waiting" ? (progress?.phase ?? "starting") : "stopped" };
}

/** Names the members whose records a job asked for, but that never joined it. */
function absentFrom({ spec, charter: { members }, askedMembers, participants }: JobRuntime): string[] {
	const { bringsRecords } = traitsOf(spec);
	return askedMembers
		.filter((peer) => participants?.includes(peer) === false && bringsRecords?.(peer) !== false)
		.map((peer) => distinctName(members, peer));
}

interface Known {
	readonly history: readonly RoundView[];
	readonly answers: ReadonlyMap<PeerId, MemberAnswer>;
	readonly peers: readonly PeerState[];
	readonly hasEnded: boolean;
	readonly earlierVersion: string | undefined;
}

type Detail = Omit<JobDetail, keyof JobSummary>;

/** Returns the details that `job show` adds to the summary, apart from the result. */
export function detailOf(job: JobRuntime, { history, answers, peers, earlierVersion }: Known): Detail {
	const upgrades = new Map(peers.map(({ peer, upgrade }) => [peer, upgrade]));
	const { promise, model, localMetrics } = traitsOf(job.spec);
	return {
		...(localMetrics && { localMetrics }),
		...(promise === undefined
			? {}
			: {
					promise: {
						mechanism: promise.mechanism,
						epsilon: promise.epsilon,
						delta: promise.delta,
						...unitOf(promise),
					},
				}),
		disclosure: jobDisclosure(job, job.self),
		assumedCorrupt: assumedCorruptIn(job),
		// The bound of a model that is found only at the end can be a hundred times its size.
		...(model === undefined || model.isFinalOnly ? {} : { parameters: model.parameters() }),
		spec: JSON.parse(JSON.stringify(job.spec)) as JsonObject,
		participants: listJobMembers(job).map(({ peer, organization }) => {
			const isRecipient = peer === job.spec.recipient;
			const response = isRecipient ? RECEIVES : answers.get(peer);
			const upgrade = upgrades.get(peer);
			const isPlain = response?.accept && !response.omitsDeliveries && !isMeasuring(job.spec) && !isRecipient;
			const absentColumns = nameAbsentColumns(job.spec, response);
			const namedCategories = listNamedCategories(job.spec, response);
			const reason = [
				response === undefined || isPlain ? undefined : describeAnswer(response),
				describeAbsentColumns(absentColumns),
				describeMisfit(job, peer),
			].filter((part) => part !== undefined);
			return {
				peer,
				organization,
				decision: response === undefined ? "pending" : response.accept ? "accepted" : "rejected",
				...(reason.length > 0 && { reason: reason.join("; ") }),
				...(absentColumns.length > 0 && { absentColumns }),
				...(namedCategories.length > 0 && { namedCategories }),
				...(upgrade === undefined ? {} : { upgrade }),
			};
		}),
		...splitRounds(job.spec, history, earlierVersion),
		secureSum: job.participation && cohortSecurityOf(job.spec, job.participation),
		// Today's plan describes a narrow ring, which older jobs did not have.
		...(job.ring && !isComputedAs040(job.spec, earlierVersion) && { ring: job.ring }),
		...(model !== undefined &&
			history.some((one) => !model.isFinalOnly || one.stoppedEarly) && { model: job.jobId }),
	};
}

/**
 * Returns the details with the job's answer and its presentation. Throws whatever the technique does.
 * @param studies absent only if the details are not shown
 */
export async function detailWithResult(
	job: JobRuntime,
	known: Known,
	studies?: { compare(job: JobRuntime, answer: object | undefined): Promise<object | undefined> },
): Promise<Detail> {
	const answer = traitsOf(job.spec).answerFrom?.(known.history) as JsonObject | undefined;
	const stored: Detail = { ...detailOf(job, known), ...(answer && { answer }), ...job.run?.view() };
	const comparisons = await studies?.compare(job, stored.answer);
	const shown = stored.answer && techniqueOf(job.spec).showAnswer?.(job.spec, stored.answer, comparisons);
	const detail = shown ? { ...stored, answer: shown as JsonObject } : stored;

	const { parts, ...presentation } = presentJob(job.spec, {
		answer: detail.answer,
		contributors: detail.history.at(-1)?.survivors.length ?? 0,
		corruption: detail.assumedCorrupt,
		nameOf: (peer) => distinctName(detail.participants, peer),
	});
	if (detail.answer === undefined && detail.model === undefined) return { ...detail, presentation };

	const coverage = coverageView(job, detail, known, parts);
	const covered = { ...detail, presentation, ...(coverage && { coverage }) };
	// A model in training is not a result yet.
	return detail.answer !== undefined || known.hasEnded ? withCoverageShown(covered) : covered;
}

const IF_LATE =
	"If a participant is offline, fails or is late, the round continues without it. To allow more time for training, set aggregation.contributionTimeoutMs.";

/** Returns undefined for a job of one organization. */
function coverageView(
	{ spec, agreement, participants = [] }: JobRuntime,
	{ participants: members, history, finalEvaluation }: Detail,
	{ answers }: Known,
	parts: readonly ResultPart[] = [],
): Detail["coverage"] {
	if (techniqueOf(spec).alone) return undefined;
	const firstParticipants =
		agreement.starts[0]?.start.participants.map(({ response }) => response.peer) ?? [];
	const found = coverageOf(traitsOf(spec), {
		members,
		participants,
		firstParticipants,
		history,
		finalEvaluation,
	});
	const covered = coveredMembers(found);
	const fewestContributors = Math.min(...parts.map(({ contributors }) => contributors));
	const coverage = { ...found, ...(fewestContributors < covered.length && { fewestContributors }) };

	const partial = covered.filter(({ peer }) => answers.get(peer)?.omitsDeliveries);
	const spent = {
		code: "spent_deliveries",
		message: `The result leaves out the oldest deliveries of ${partial.map(({ peer }) => distinctName(members, peer)).join(", ")}, because too little of their budget is left.`,
	};
	const { sums, run, fixedSet } = traitsOf(spec);
	const ifLate =
		sums === "synchronous" && run === "training" && techniqueOf(spec).trains && !fixedSet
			? IF_LATE
			: undefined;
	const warnings = [...coverageWarnings(coverage, true, ifLate), ...(partial.length === 0 ? [] : [spent])];
	return { ...coverage, summary: coverageSummary(coverage, parts), warnings };
}

function describeAnswer({ reason, budgetLimits, omitsDeliveries }: MemberAnswer): string {
	const parts = [reason];
	if (budgetLimits !== undefined) {
		const { weights, epsilonLimit, deltaLimit } = budgetLimits;
		parts.push(`under a ${weights} budget of epsilon ${epsilonLimit} at delta ${deltaLimit}`);
	}
	if (omitsDeliveries) parts.push("without our oldest deliveries, whose budget is spent");
	return parts.join(", ");
}

/** Repeats the coverage in the answer and in its presentation, which is all that most clients read. */
function withCoverageShown(detail: Detail): Detail {
	const { answer, presentation, coverage } = detail;
	if (coverage === undefined) return detail;
	const { summary = [], warnings = [] } = presentation?.result ?? {};
	const result = {
		...presentation?.result,
		...warningsField([...coverage.warnings, ...warnings]),
		summary: [coverage.summary, ...summary],
	};
	const warned = answer && { ...answer, ...warningsField([...coverage.warnings, ...warningsIn(answer)]) };
	return {
		...detail,
		...(warned && { answer: warned as JsonObject }),
		presentation: { ...presentation, result },
	};
}

/** Separates the training rounds from the one after them, which only evaluates the final model. */
export function splitRounds(
	spec: ResolvedSpecification,
	stored: readonly RoundView[],
	earlierVersion: string | undefined,
): Pick<JobDetail, "history" | "finalEvaluation"> {
	const { rounds } = traitsOf(spec);
	const all = stored.map((round) => selectStoredRound({ spec, earlierVersion }, round));
	const finalEvaluation = all.find(({ round, stoppedEarly }) => round === rounds || stoppedEarly);
	return { history: all.filter(({ round }) => round < rounds), ...(finalEvaluation && { finalEvaluation }) };
}

/** Whether a role may see a job's metrics, which some jobs compute from this organization's records alone. */
export function showsMetrics(spec: ResolvedSpecification, role: Role): boolean {
	return !traitsOf(spec).localMetrics || mayDisclose(disclosureOf(spec), "local_metrics", role);
}

/** Returns the notices for an organization that participates with this dataset. */
export function noticesOf(
	spec: ResolvedSpecification,
	own: { readonly safeHarbor?: true | undefined; readonly description?: DatasetSchema } | undefined,
): string[] {
	if (traitsOf(spec).evaluates?.sites.length) {
		return [
			"this job compares organizations: every participant learns each organization's metrics and test set size, with noise",
		];
	}
	const onPersons = own?.description && personNotice(traitsOf(spec), own.description);
	const { identifying = [], validates } = traitsOf(spec);
	const remedy = validates ? "" : ". To leave them out, list the others under data.features";
	const onIdentifying =
		identifying.length === 0
			? undefined
			: `the job reads columns that the schema marks as identifying (${identifying.join(", ")}), and its exact sums can show their values more finely than the schema allows without a review${remedy}`;
	const onSmallCounts = spec.technique === "study" ? warnOfSmallCounts(spec as ResolvedStudyJob) : undefined;
	const notices = [onPersons, onIdentifying, onSmallCounts].filter((notice) => notice !== undefined);
	if (own?.safeHarbor !== true || traitsOf(spec).comparesKeys !== true) return notices;
	return [
		...notices,
		`dataset ${spec.data.set} is declared de-identified under HIPAA's Safe Harbor method, which forbids codes derived from identifiers (45 CFR 164.514(b)(2)(i)(R) and (c)). This job compares such codes in blinded form, so it needs randomly assigned keys, an expert determination or another legal basis`,
	];
}

/**
 * Returns the stored view of a round.
 * @param epsilonSpent the job's total so far
 */
export function roundViewOf(finished: FinishedRound, epsilonSpent: number): RoundView {
	const { round, attempt, invited, survivors, excluded, leftOut, metrics, usage } = finished;
	const { term, coordinator, bytesSent, bytesReceived, seconds } = usage;
	return {
		round,
		attempt,
		...(term === undefined ? {} : { term }),
		...(coordinator === undefined ? {} : { coordinator }),
		cohort: [...invited],
		...(finished.isFast && { fast: true }),
		survivors: [...survivors],
		...(excluded === undefined ? {} : { excluded: [...excluded] }),
		...(leftOut === undefined ? {} : { leftOut: [...leftOut] }),
		...evaluationView(metrics),
		epsilonSpent,
		bytesSent,
		bytesReceived,
		seconds,
		finishedAt: new Date().toISOString(),
	};
}

/** A recipient is charged nothing, so it shows the job's bound in every round. An epsilon of 0 would read as a guarantee. */
export function withKnownEpsilon(
	{ spec, isRecipient }: Pick<JobRuntime, "spec" | "isRecipient">,
	round: RoundView,
): RoundView {
	return isRecipient ? { ...round, epsilonSpent: traitsOf(spec).promise?.epsilon ?? 0 } : round;
}
