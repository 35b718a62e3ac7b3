/** Renders a job for a terminal: what it asks for, who participates, its result and its rounds. */

import { distinctName } from "#src/audit/memberNames.ts";
import { EXACT_TEXT } from "#src/audit/statedDisclosure.ts";
import { awaitedText } from "#src/jobs/awaitedText.ts";
import { describeProgress } from "#src/jobs/progress.ts";
import { inWords } from "#src/jobs/results/presentation.ts";
import { warnOfEarlierVersion } from "#src/jobs/stored/release.ts";
import { listCostFacts } from "#src/learning/formats/modelCost.ts";
import { unitText } from "#src/privacy/budget/unitText.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import type { JobList } from "../../api/jobs/jobList.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { upgradeNotes } from "../../network/upgrades.ts";
import { formatCommand } from "../common/commandLine.ts";
import type { Output } from "../common/output.ts";
import { type Cell, fields, figure, printable, shortId, shortPeer, table, timeText } from "../common/text.ts";
import { costText, disclosureBlocks, revealsExactly } from "./disclosureText.ts";
import { checkedForecastText } from "./forecastText.ts";
import { fieldsOf, jobResultText } from "./resultText.ts";
import { robustnessText } from "./robustnessText.ts";
import { roundsText } from "./roundsText.ts";
import { selectionText } from "./selectionText.ts";

export function jobLine(job: JobStatus & Pick<JobDetail, "submittedBy" | "decidedBy">): string {
	return fields([
		["job", job.id],
		["name", job.name],
		["state", job.state],
		...(job.submittedBy === undefined ? [] : ([["submitted by", job.submittedBy]] as const)),
		["decision here", job.decision],
		...(job.decidedBy === undefined ? [] : ([["decided by", job.decidedBy]] as const)),
		job.progress === undefined ? ["round", roundText(job)] : ["progress", describeProgress(job.progress)],
		...(job.reason === undefined || job.now?.message.includes(job.reason)
			? []
			: ([["reason", job.reason]] as const)),
		...(job.now === undefined ? [] : ([["now", job.now.message]] as const)),
		...(job.held === undefined ? [] : ([["held", job.held.message]] as const)),
	]);
}

/** A round counts once the next one certifies it, which takes as long as that round's training. */
function roundText({ round, rounds, finishesEarly, tracked, now }: JobStatus): string {
	// A study ends long before its limit, which a training job may well reach.
	const limit = tracked ? `of at most ${rounds}` : "so far";
	const counted = `${round} ${finishesEarly ? limit : `of ${rounds}`}`;
	if (now?.round === undefined || now.round <= round) return counted;
	return `${counted} certified; round ${now.round + 1} is under way`;
}

/** Returns a job's entry in the column ROUND of a list. */
export function formatRoundCell({ round, rounds, finishesEarly, progress, state }: JobStatus): string {
	// The job's count includes the round that tested its model, so it would contradict the model's card.
	if (progress !== undefined && state === "completed") return describeProgress(progress);
	if (progress !== undefined) return `${round} (${describeProgress(progress)})`;
	return finishesEarly ? `${round}` : `${round}/${rounds}`;
}

/** Returns the paragraph under a list of jobs that says whom the proposed ones wait for, if any do. */
export function waitsText(jobs: readonly JobStatus[]): string[] {
	const lines = jobs.flatMap(({ id, awaited = [], expiresAt }) => {
		const until = expiresAt === undefined ? "" : `, until ${timeText(expiresAt)}`;
		return awaited.length === 0 ? [] : printable(`${shortId(id)} waits for ${awaitedText(awaited)}${until}.`);
	});
	return lines.length === 0
		? []
		: [[...lines, `See what you can do with: ${formatCommand(["job", "status", "JOB"])}`].join("\n")];
}

export function jobStatusText(job: JobStatus, out: Output): string {
	if (job.now === undefined) return [jobLine(job), warnOfEarlierVersion(job) ?? []].flat().join("\n\n");
	const { members, coordinator } = job.now;
	const rows = members.map(({ peer, part, connected, awaited }) => [
		distinctName(members, peer),
		`${inWords(part)}${peer === coordinator ? ", coordinates" : ""}`,
		connected,
		awaited,
	]);
	return `${jobLine(job)}\n\n${table(["ORGANIZATION", "PART", "CONNECTED", "AWAITED"], rows, "", out.colors.bold)}`;
}

export function jobText(job: JobDetail & JobStatus, out: Output): string {
	const names = new Map(job.participants.map(({ peer }) => [peer, distinctName(job.participants, peer)]));
	const participants = table(
		["ORGANIZATION", "PEER", "DECISION", "REASON"],
		job.participants.map((one) => [one.organization, shortPeer(one.peer), one.decision, one.reason]),
		"No participants yet.",
		out.colors.bold,
	);
	const secured = job.secureSum === undefined ? [] : [securityText(job.secureSum)];
	const result = jobResultText(job, out);
	const robust = robustnessText(job);
	const upgrades = upgradeNotes(
		job.participants.map(({ organization: name, upgrade }) => ({ name, upgrade })),
	);
	return [
		jobLine(job),
		aboutText(job, names),
		...disclosureBlocks(job.disclosure, out),
		...explainTrainingPart(job),
		...(result === "" ? [] : [result]),
		...secured,
		...(robust === undefined ? [] : [robust]),
		...topologyText(job),
		participants,
		...upgrades,
		...roundsText(job, names, out),
		...selectionText(job, out),
		...(job.forecast === undefined ? [] : [checkedForecastText(job.forecast, job.id)]),
	].join("\n\n");
}

/**
 * Renders the facts that an approver needs: the submitter, the dataset, the privacy guarantee and the cost.
 */
function aboutText(job: JobDetail, names: ReadonlyMap<string, string>): string {
	const { here, dataset, presentation: { method, settings = [], derivation = [] } = {} } = job;
	const entries: [string, Cell][] = [
		["proposed by", `${names.get(job.proposer) ?? job.proposer}, ${timeText(job.createdAt)}`],
		["dataset", dataset],
		...fieldsOf(derivation),
		["technique", [inWords(job.technique), method].filter(Boolean).join(", ")],
		...fieldsOf(settings),
	];
	entries.push(...listPrivacyFields(job));
	if (job.ring !== undefined) entries.push(["ring", `${job.ring.bits} bits: ${job.ring.reason}`]);
	if (job.deliveries !== undefined) entries.push(["reads here", deliveriesText(job.deliveries)]);
	if (job.keysQueried !== undefined)
		entries.push(["keys queried here", job.keysQueried.toLocaleString("en")]);
	if (here?.budget !== undefined) entries.push(["cost here", costText(here.budget)]);
	if (here?.refusal !== undefined) entries.push(["cannot be approved", here.refusal]);
	for (const notice of job.notices ?? []) entries.push(["note", notice]);
	for (const warning of job.fileWarnings ?? []) entries.push(["warning", warning]);
	return fields(entries);
}

/** A job of `althing train` states the training's epsilon. Its model's card lists the parts. */
function listPrivacyFields(job: JobDetail): [string, string][] {
	const { promise, limit, modelCost } = job;
	const costs = modelCost?.counted === undefined ? [] : listCostFacts(modelCost, limit);
	if (promise === undefined) return [["privacy", EXACT_TEXT], ...costs];

	const { epsilon, delta } = limit ?? promise;
	const partly = revealsExactly(job) ? `partly ${EXACT_TEXT}; for the rest ` : "";
	const extent =
		limit === undefined ? "over all rounds" : "for the whole training, of which this job is a part";
	const privacy = `${partly}epsilon ${epsilon}, delta ${delta} ${unitText(promise)} ${extent} (${inWords(promise.mechanism)})`;
	return [["privacy", privacy], ...costs];
}

/** The statement of a measurement has the whole epsilon, but that of the training after it has only its own part. */
function explainTrainingPart({ limit, promise, measuresColumns }: JobDetail): string[] {
	if (limit === undefined || promise === undefined || measuresColumns || promise.epsilon >= limit.epsilon)
		return [];
	return [
		`Epsilon ${promise.epsilon} is this job's part of the training's epsilon ${limit.epsilon}, which also covers the measurement of the columns.`,
	];
}

function topologyText({ neighbours, spectralGap }: JobDetail): string[] {
	if (neighbours === undefined) return [];
	const shown = neighbours.map(({ peer, weight }) => `${shortPeer(peer)} ${figure(weight)}`);
	return [
		fields([
			["neighbors (weight)", shown.join(", ")],
			["spectral gap", figure(spectralGap)],
		]),
	];
}

export function securityText(security: NonNullable<JobDetail["secureSum"]>): string {
	const { participants, cohorts, assumedCorrupt, quorum, minimumSurvivors, graph } = security;
	const { shareHolders, threshold, maskedNeighbours, windowSurvivors } = security;
	const around =
		graph === "complete"
			? "all other participants"
			: `${maskedNeighbours} neighbors on a ring, and any two stretches of half that length must include ${windowSurvivors} contributors`;
	const of =
		cohorts === undefined
			? `Secure aggregation of ${participants} participants`
			: `Secure aggregation in ${cohorts} cohorts of up to ${participants}, added along a tree`;
	return [
		`${of}:`,
		`The masking stays secure if at most ${assumedCorrupt} of the participants ${assumedCorrupt === 1 ? "is" : "are"} dishonest. That number can be higher than the number that the charter assumes. The job's other protections have their own assumptions.`,
		`A sum is revealed only if at least ${minimumSurvivors} participants contribute to it, and ${quorum} must vote to accept a round.`,
		`Each participant hides its input under random masks, which cancel in the sum. It agrees on these masks with ${around}.`,
		minimumSurvivors === 2 &&
			"In a sum of two, each participant can subtract its own input and learn the other's.",
		minimumSurvivors < participants &&
			`If a participant drops out, ${threshold} of the ${shareHolders} holders of its key shares are needed to remove its masks from the sum.`,
	]
		.filter((line) => line !== false)
		.join("\n  ");
}

/** Says what `job ls` has left out. */
export function omittedText({ completed, stopped }: NonNullable<JobList["omitted"]>): string {
	const count = completed + stopped;
	return `${count.toLocaleString("en")} older ${count === 1 ? "job has ended and is" : "jobs have ended and are"} not listed. \`${formatCommand(["job", "ls", "--all"])}\` lists every job.`;
}
