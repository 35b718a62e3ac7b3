/** Report sections for jobs, disclosures, exported models and data subject requests. */

import { EXACT_TEXT, exactStated } from "#src/audit/statedDisclosure.ts";
import {
	type Field,
	fields,
	heading,
	linesOf,
	paragraph,
	type Section,
	type Text,
	table,
} from "#src/documents/blocks.ts";
import { actorText, exporterText } from "../../actorText.ts";
import { dayOf } from "../../registers/deadlines.ts";
import type { Disclosure, ModelExport } from "../../registers/disclosures.ts";
import { joined } from "../../registers/history.ts";
import { type JobRecord, REFUSED_HERE } from "../../registers/jobs.ts";
import { entriesText, epsilonText, listText, statedText, words } from "../../registers/wording.ts";
import { counted } from "../../sentences.ts";
import type { Report } from "../report.ts";
import { approvalBlocks } from "./approvals.ts";
import { gap, NONE_RECORDED, NOT_STATED, restoreBlocks } from "./marks.ts";
import { shownStatement } from "./statements.ts";
import { exactParagraph } from "./summary.ts";

const STANDING_TONES = {
	open: "gap",
	overdue: "failed",
	closed_in_time: "passed",
	closed_late: "failed",
} as const;

export function jobText({ name, job }: Pick<JobRecord, "name" | "job">): string {
	return `${name}\n${job.slice(0, 12)}`;
}

export function jobsSection({
	assessment: { exactJobs },
	registers: { jobs, exports, approvals = [], restores },
}: Report): Section {
	return {
		title: "Jobs",
		blocks: [
			...restoreBlocks(restores),
			table(
				[
					["Job", 18],
					["Dataset", 13],
					["Proposed by", 20],
					["State", 14],
					["Privacy", 24],
					["Entries", 11],
				],
				jobs.map((job) => [
					jobText(job),
					job.dataset ?? "–",
					originText(job),
					`${job.state}\n${daysText(job)}`,
					job.caveat === undefined
						? privacyText(job)
						: gap([...linesOf(privacyText(job)), job.caveat].join("\n")),
					entriesText(job.entries),
				]),
				NONE_RECORDED,
			),
			...(exactJobs.length === 0
				? []
				: [heading("Jobs with exact results"), ...exactJobs.map(exactParagraph)]),
			...approvals.flatMap(approvalBlocks),
			heading("Exported models"),
			table(
				[
					["Job", 18],
					["Day", 13],
					["Exported by", 18],
					["Files", 40],
					["Entries", 11],
				],
				exportRows(exports),
				NONE_RECORDED,
			),
		],
	};
}

/** Who proposed a job, and how this organization decided. A query or tuning run has an actor and no decision. */
function originText({ technique, proposedBy, decidedBy, isDecidedByPerson, state }: JobRecord): string {
	const proposer = proposedBy === null ? "–" : technique === null ? actorText(proposedBy) : proposedBy;
	if (isDecidedByPerson === undefined) return proposer;
	const isRefused = state === REFUSED_HERE;
	if (!isDecidedByPerson && decidedBy !== "policy") return `${proposer}\naccepted under ${decidedBy}`;
	if (!isDecidedByPerson) return `${proposer}\n${isRefused ? "refused" : "accepted"} automatically`;
	return `${proposer}\n${isRefused ? "refused" : "approved"} by ${decidedBy === null ? "a person" : actorText(decidedBy)}`;
}

/**
 * A model is exported with its card and signature, so one row covers all of its files that a caller exported
 * on one day.
 */
function exportRows(exports: readonly ModelExport[]): Text[][] {
	const together = Map.groupBy(exports, ({ job, at, by }) => `${job}/${dayOf(at)}/${by}`);
	return [...together.values()].map((files) => {
		const first = files[0]!;
		const names = listText([...new Set(files.map(({ file }) => file))]);
		return [
			jobText(first),
			dayOf(first.at),
			first.by === null ? "–" : exporterText(first.by),
			names,
			entriesText(joined(files.flatMap(({ entries }) => entries))),
		];
	});
}

function privacyText(job: JobRecord): Text {
	const { usedRecords, safeguards, promise, epsilonSpent, disclosure, unit, missed } = job;
	if (missed?.mayBeExact)
		return safeguards.includes("differential_privacy") ? `partly ${EXACT_TEXT}` : EXACT_TEXT;
	if (!usedRecords) return "no records read here";
	if (!safeguards.includes("differential_privacy"))
		return gap(disclosure === undefined ? "no differential privacy" : EXACT_TEXT);
	const spent = epsilonSpent === null ? "differential privacy" : `epsilon ${epsilonText(epsilonSpent)} spent`;
	const limit = promise && `limit ${promise.epsilon}, delta ${promise.delta}`;
	const noised = [spent, limit, unit].filter(Boolean).join("\n");
	return exactStated(disclosure).length > 0 ? gap(`partly ${EXACT_TEXT}\nthe rest: ${noised}`) : noised;
}

function daysText({ firstAt, lastAt }: Pick<JobRecord, "firstAt" | "lastAt">): string {
	return [...new Set([dayOf(firstAt), dayOf(lastAt)])].join(" to ");
}

export function disclosuresSection({ registers: { disclosures, restores } }: Report): Section {
	const preface = paragraph(
		`This section lists every job in which something computed from our records went to another organization, however it was protected. An individual's information may or may not have been part of it: the node keeps no list of people. Addresses of recipients, and what became of exported models, have to be added from the organization's own files.`,
	);
	const blocks = disclosures.flatMap((one) => [
		heading(`Job ${one.name} (${one.job.slice(0, 12)})`),
		fields(...disclosureFields(one)),
	]);
	return {
		title: "Accounting of disclosures (45 CFR 164.528)",
		blocks: [...restoreBlocks(restores), ...(blocks.length === 0 ? [] : [preface, ...blocks])],
	};
}

function disclosureFields(disclosure: Disclosure): Field[] {
	const { statement, dataset, releases, recipients, safeguards, exemption, caveat, missed, entries } =
		disclosure;
	const { purpose, sponsor, hipaaPermission } = statement;
	const exact = exactStated(disclosure.disclosure && shownStatement(disclosure.disclosure)).map(
		({ what }) => what,
	);
	return [
		["Dates", daysText(disclosure)],
		[
			"Recipients",
			recipients.length === 0 ? gap("Not in the log. Ask the other members.") : listText(recipients),
		],
		[
			"What was disclosed",
			`Contributions to ${missed ? "an unknown number of joint results" : counted(releases, "joint result")}, computed from dataset ${dataset}. ${missed ? "Known safeguards" : "Safeguards"}: ${listText(safeguards.map(words))}.`,
		],
		...(caveat === undefined ? [] : [["Incomplete", gap(caveat)] as const]),
		...(exact.length === 0 ? [] : [["Revealed exactly", gap(exact.join("\n"))] as const]),
		["Type of information", statedText(statement, "categories") ?? NOT_STATED],
		[
			"Purpose",
			disclosure.isPurposeStatedLater ? gap(`Stated afterwards: ${purpose}`) : (purpose ?? NOT_STATED),
		],
		["Permission", statedText(statement, "hipaaPermission") ?? NOT_STATED],
		...(hipaaPermission === "research_waiver" ? [["Research sponsor", sponsor ?? NOT_STATED] as const] : []),
		[
			"In an individual's accounting",
			exemption === null ? "to be listed" : `may be left out by the stated permission, 45 CFR ${exemption}`,
		],
		["Entries", entriesText(entries)],
	];
}

export function requestsSection({ registers: { requests, restores } }: Report): Section {
	return {
		title: "Data subject requests",
		blocks: [
			...restoreBlocks(restores),
			table(
				[
					["Reference", 17],
					["Right", 17],
					["Dataset", 12],
					["Received", 12],
					["Due", 12],
					["Standing", 20],
					["Entries", 10],
				],
				requests.map(({ standing, outcome, ...request }) => [
					request.reference,
					`${words(request.right)}\n${request.law.toUpperCase()} ${request.provision}`,
					request.dataset ?? "any",
					request.receivedOn,
					`${request.dueOn}${request.isExtended ? "\nextended" : ""}`,
					{
						text: `${words(standing)}${outcome === null ? "" : `\n${request.closedOn}, ${words(outcome)}`}`,
						tone: STANDING_TONES[standing],
					},
					entriesText(request.entries),
				]),
				"No requests were recorded at this node. The organization may have received some elsewhere.",
			),
		],
	};
}
