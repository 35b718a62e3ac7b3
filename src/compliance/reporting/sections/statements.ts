/** The report section with the jobs' disclosure statements. */
import { fullText, type StatedDisclosure } from "#src/audit/statedDisclosure.ts";
import { type Block, fields, heading, paragraph, type Section, table } from "#src/documents/blocks.ts";
import type { JobRecord } from "../../registers/jobs.ts";
import { words } from "../../registers/wording.ts";
import { counted, quoted } from "../../sentences.ts";
import type { Report } from "../report.ts";
import { gap } from "./marks.ts";

const ANALYSES: ReadonlyMap<string, string> = new Map([
	["table_one", "characteristics of the cohort"],
	["kaplan_meier", "Kaplan-Meier curves"],
	["cumulative_incidence", "cumulative incidence curves"],
	["cox", "Cox model"],
	["glm", "generalized linear model"],
	["meta_analysis", "meta-analysis"],
	["validation", "validation of a model"],
]);

/** The disclosure statements of the jobs that read records here. No section where the log has none. */
export function statementsSections({ registers: { jobs } }: Report): Section[] {
	const used = jobs.filter(({ usedRecords }) => usedRecords);
	const stated = used.filter(({ disclosure }) => disclosure !== undefined);
	if (stated.length === 0) return [];
	// Jobs with the same statement share one table, so that a report of many similar jobs stays short.
	const alike = Map.groupBy(stated, ({ disclosure }) => JSON.stringify(disclosure));
	const unstated = used.length - stated.length;
	const hasMissed = used.some(({ missed }) => missed);
	const blocks = [
		paragraph(
			'This section gives the disclosure statement that was logged with each proposal, with settings spelled out in words. "Your" refers to this organization.',
		),
		...[...alike.values()].flatMap(statementBlocks),
		...(unstated === 0
			? []
			: [
					paragraph(
						`The log has no statement for ${counted(unstated, "other job")}: local queries, tuning, ${hasMissed ? "missed jobs, " : ""}and jobs of earlier releases have none.`,
					),
				]),
	];
	return [{ title: "What the jobs reveal", blocks }];
}

/** @param jobs at least one, all with the same statement */
function statementBlocks(jobs: readonly JobRecord[]): Block[] {
	const disclosure = shownStatement(jobs[0]!.disclosure!);
	const { items, status, statusReason, keysQueriedText: keys } = disclosure;
	return [
		heading(jobs.length === 1 ? `Job ${jobs[0]!.name}` : `${jobs.length} jobs with the same statement`),
		fields(
			["Jobs", jobs.map(({ name, job }) => `${name} (${job.slice(0, 12)})`).join(", ")],
			["Status", statusReason === undefined ? status : `${status}. ${statusReason}`],
			...(keys === undefined ? [] : [["Keys", keys] as const]),
		),
		table(
			[
				["What", 34],
				["To whom", 18],
				["Protection", 24],
				["Assumes", 24],
			],
			items.map(({ to, protection, protectionText, assumes, ...item }) => [
				fullText(item),
				to,
				protection === "exact" ? gap(protectionText) : protectionText,
				assumes.join("; ") || "–",
			]),
		),
	];
}

/**
 * Spells out the job file's keys in a logged statement. Approvers need them to compare it with the file, and a
 * report's readers do not have the file. Column names stay as they are.
 */
export function shownStatement(logged: StatedDisclosure): StatedDisclosure {
	return {
		...logged,
		statusReason: logged.statusReason
			?.replace(/(?<=Robustness mode )\w+/g, (mode) => quoted(words(mode)))
			.replace("with policy.fastRounds: false in node.yaml", "in its node's policy"),
		items: logged.items.map((item) => ({
			...item,
			what: item.what.replace(" passes (keys.passes)", " passes"),
			details: item.details?.map(analysisText),
			assumes: item.assumes.map((one) =>
				one.replace("at most f corrupt members", "no more corrupt members than the charter tolerates"),
			),
		})),
	};
}

/** Rewords a study's `kind; someKey: value`, and leaves any other detail unchanged. */
function analysisText(detail: string): string {
	const [kind = "", ...settings] = detail.split("; ");
	const title = ANALYSES.get(kind);
	if (title === undefined) return detail;
	const spaced = (key: string) => key.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
	return [title, ...settings.map((setting) => setting.replace(/^[a-z]\w*(?=: )/, spaced))].join("; ");
}
