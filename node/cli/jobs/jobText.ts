/** A job for people: what is being decided, who takes part, and how its rounds went. */

import { EXACT_TEXT } from "../../../src/audit/statedDisclosure.ts";
import type { QueryAnswer } from "../../../src/techniques/queries/answer.ts";
import { isTreeJob } from "../../../src/techniques/trees/job/treeKinds.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import type { JobDetail } from "../../api/services.ts";
import { upgradeNotes } from "../../network/upgrades.ts";
import type { Output } from "../common/output.ts";
import { type Cell, fields, figure, shortPeer, table, timeText } from "../common/text.ts";
import { disclosureBlocks, revealsExactly } from "./disclosureText.ts";
import { evaluationText } from "./evaluationText.ts";
import { checkedForecastText } from "./forecastText.ts";
import { mpcText } from "./mpcText.ts";
import { psiText } from "./psiText.ts";
import { queryText } from "./queryText.ts";
import { robustnessText } from "./robustnessText.ts";
import { roundsText } from "./roundsText.ts";
import { selectionText } from "./selectionText.ts";
import { verticalText } from "./verticalText.ts";

export function jobLine(job: JobStatus): string {
	return fields([
		["job", job.id],
		["name", job.name],
		["state", job.state],
		["decision here", job.decision],
		["round", `${job.round} of ${job.rounds}`],
		...(job.reason === undefined || job.now?.message.includes(job.reason)
			? []
			: ([["reason", job.reason]] as const)),
		...(job.now === undefined ? [] : ([["now", job.now.message]] as const)),
	]);
}

export function jobStatusText(job: JobStatus, out: Output): string {
	if (job.now === undefined) return jobLine(job);
	const { members, coordinator } = job.now;
	const rows = members.map(({ peer, organization, part, connected, awaited }) => [
		organization,
		`${words(part)}${peer === coordinator ? ", coordinates" : ""}`,
		connected,
		awaited,
	]);
	return `${jobLine(job)}\n\n${table(["ORGANIZATION", "PART", "CONNECTED", "AWAITED"], rows, "", out.colors.bold)}`;
}

/** What a question was answered, once it was. */
function answerText(job: JobDetail, out: Output): string[] {
	const { technique, answer, spec } = job;
	if (technique !== "query" || answer === undefined) return [];
	if ("evaluation" in spec) return [evaluationText(job, out)];
	return [queryText(answer as unknown as QueryAnswer, out.colors.bold)];
}

/** What comes of a job that leaves no model: what was asked, and the answer once it is there. */
export function resultText(job: JobDetail, out: Output): string {
	return [...mpcText(job, out), ...psiText(job), ...verticalText(job, out), ...answerText(job, out)].join(
		"\n\n",
	);
}

export function jobText(job: JobDetail & JobStatus, out: Output): string {
	const names = new Map(job.participants.map(({ peer, organization }) => [peer, organization]));
	const participants = table(
		["ORGANIZATION", "PEER", "DECISION", "REASON"],
		job.participants.map((one) => [one.organization, shortPeer(one.peer), one.decision, one.reason]),
		"No participants yet.",
		out.colors.bold,
	);
	const secured = job.secureSum === undefined ? [] : [securityText(job.secureSum)];
	const robust = robustnessText(job);
	const upgrades = upgradeNotes(
		job.participants.map(({ organization: name, upgrade }) => ({ name, upgrade })),
	);
	return [
		jobLine(job),
		aboutText(job, names),
		...disclosureBlocks(job.disclosure, out),
		...mpcText(job, out),
		...psiText(job),
		...verticalText(job, out),
		...answerText(job, out),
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

/** What somebody approves, or has approved: whose job on which data, under which promise, at what cost. */
function aboutText(job: JobDetail, names: ReadonlyMap<string, string>): string {
	const { data, model, training, query } = job.spec as Partial<
		Record<"data" | "model" | "training" | "query", Readonly<Record<string, unknown>>>
	>;
	const { promise, parameters, here } = job;
	const entries: [string, Cell][] = [
		["proposed by", `${names.get(job.proposer) ?? job.proposer}, ${timeText(job.createdAt)}`],
		["data set", textOf(data?.set)],
		[
			"technique",
			[words(job.technique), words(training?.algorithm), words(query?.kind)].filter(Boolean).join(", "),
		],
	];
	if (model?.kind === "trained") entries.push(["evaluates", `the model of job ${textOf(model.job)}`]);
	else if (model !== undefined) {
		const isGrown = isTreeJob({ technique: job.technique, model });
		const size =
			parameters === undefined
				? ""
				: `, ${isGrown ? "at most " : ""}${parameters.toLocaleString("en")} parameters`;
		entries.push(["model", `${words(model.kind) || "layers"}${size}`]);
	}
	entries.push([
		"privacy",
		promise === undefined
			? EXACT_TEXT
			: `${revealsExactly(job) ? `partly ${EXACT_TEXT}; for the rest ` : ""}epsilon ${promise.epsilon}, delta ${promise.delta} over all rounds (${words(promise.mechanism)})`,
	]);
	if (job.keysQueried !== undefined)
		entries.push(["keys queried here", job.keysQueried.toLocaleString("en")]);
	if (here?.budget !== undefined) {
		const { epsilonBefore, epsilonAfter, epsilonLimit } = here.budget;
		entries.push([
			"cost here",
			`takes the budget of ${textOf(data?.set)} from epsilon ${figure(epsilonBefore)} to ${figure(epsilonAfter)} of ${epsilonLimit}`,
		]);
	}
	if (here?.refusal !== undefined) entries.push(["cannot be approved", here.refusal]);
	for (const notice of job.notices ?? []) entries.push(["note", notice]);
	return fields(entries);
}

function words(name: unknown): string {
	return typeof name === "string" ? name.replaceAll("_", " ") : "";
}

function textOf(value: unknown): string | undefined {
	return typeof value === "string" ? value : undefined;
}

function topologyText({ neighbours, spectralGap }: JobDetail): string[] {
	if (neighbours === undefined) return [];
	const shown = neighbours.map(({ peer, weight }) => `${shortPeer(peer)} ${figure(weight)}`);
	return [
		fields([
			["neighbours (weight)", shown.join(", ")],
			["spectral gap", figure(spectralGap)],
		]),
	];
}

function securityText(security: NonNullable<JobDetail["secureSum"]>): string {
	const { participants, cohorts, assumedCorrupt, quorum, minimumSurvivors, graph } = security;
	const { shareHolders, threshold, maskedNeighbours, windowSurvivors } = security;
	const around =
		graph === "complete"
			? "complete graph"
			: `ring, ${maskedNeighbours} masked neighbours, ${windowSurvivors} survivors in two windows`;
	const of =
		cohorts === undefined
			? `Secure sum of ${participants}`
			: `${cohorts} secure sums of up to ${participants}, added along a tree`;
	return `${of}: ${assumedCorrupt} assumed corrupt, ${quorum} votes, at least ${minimumSurvivors} survivors;\n  ${around}; ${threshold} of ${shareHolders} share holders`;
}
