/** A report's first section: who and what it covers, the result, and what to do next. */

import { CONTROL_STATES, type ControlState } from "#src/audit/declarations/laws.ts";
import { type Block, fields, heading, paragraph, type Section, table } from "#src/documents/blocks.ts";
import type { ExactJob, LawResult } from "../../assessment.ts";
import { words } from "../../registers/wording.ts";
import { counted, minuteText, quoted, series } from "../../sentences.ts";
import type { Report } from "../report.ts";
import { budgetChart } from "./budget.ts";
import { failed, gap, muted, NOT_STATED, STATE_TONES } from "./marks.ts";
import { nextSteps } from "./nextSteps.ts";

/** More would push the next steps off the first page. */
const MAX_EXACT_JOBS = 2;

/** Under the title "checks passed", a count of controls would seem to contradict the count of checks. */
const STATE_TITLES: Readonly<Record<ControlState, string>> = {
	checks_passed: "Fully passed and attested",
	check_failed: "With a failed check",
	attestation_missing: "Only attestations missing",
	too_little_evidence: "With too little evidence",
	not_applicable: "Not applicable",
};

export function summarySection(report: Report): Section {
	const { organization, period, federation, assessment } = report;
	const { organization: profile, laws, exactJobs } = assessment;
	const who = profile && `${organization} (${profile.country}), ${series(profile.roles.map(words))}`;
	return {
		title: "Summary",
		blocks: [
			fields(
				["Organization", who ?? organization],
				["Privacy contact", profile?.contact ?? NOT_STATED],
				["Period", `${minuteText(period.from)} to ${minuteText(period.to)}`],
				["Federation", federation?.name ?? "none"],
				["Covers", scopeText(report)],
			),
			heading("Result"),
			...laws.map(({ law, result }) =>
				paragraph(laws.length > 1 ? `${law.toUpperCase()}: ${result}` : result),
			),
			...exactBlocks(exactJobs),
			statesTable(laws),
			paragraph(muted(`The table counts each control once, under its most serious state. ${report.notice}`)),
			heading("What to do next"),
			table(
				[
					["Action", 76],
					["Concerns", 24],
				],
				nextSteps(report),
				"The node found nothing that needs action.",
			),
			...budgetChart(report),
		],
	};
}

function scopeText({ recipe: { scope }, registers: { jobs, processing }, federation }: Report): string {
	const federationName = federation?.id === scope.federation ? federation?.name : scope.federation;
	const parts = [
		scope.job && `job ${jobs[0] === undefined ? scope.job : quoted(jobs[0].name)}`,
		scope.account && `privacy account ${quoted(scope.account)}`,
		federationName && `the jobs of federation ${quoted(federationName)}`,
	].filter((part) => part !== undefined && part !== "");
	const what = parts.length === 0 ? "Everything at this node" : `Only ${parts.join(", within ")}`;
	const readers = jobs.filter(({ usedRecords }) => usedRecords).length;
	const reading = readers === jobs.length ? "" : `, of which ${readers || "none"} read records here`;
	return `${what}: ${counted(processing.length, "dataset")} and ${counted(jobs.length, "job")}${reading}.`;
}

function statesTable(laws: readonly LawResult[]): Block {
	return table(
		[["Controls", 20], ...CONTROL_STATES.map((state) => [STATE_TITLES[state], 16] as const)],
		laws.map(({ law, counts, controls }) => [
			`${controls.length} ${law.toUpperCase()} controls`,
			...CONTROL_STATES.map((state) =>
				counts[state] === 0 ? "0" : { text: `${counts[state]}`, tone: STATE_TONES[state] },
			),
		]),
	);
}

/** Jobs without approval come first. */
function exactBlocks(exactJobs: readonly ExactJob[]): Block[] {
	const sorted = exactJobs.toSorted((a, b) => Number(a.approvedBy !== null) - Number(b.approvedBy !== null));
	const more = sorted.length - MAX_EXACT_JOBS;
	return [
		...sorted.slice(0, MAX_EXACT_JOBS).map(exactParagraph),
		...(more > 0
			? [paragraph(`The section "Jobs" lists ${counted(more, "more job")} with exact results.`)]
			: []),
	];
}

export function exactParagraph({ approvedBy, text }: ExactJob): Block {
	return paragraph(approvedBy === null ? failed(text) : gap(text));
}
