/**
 * Drafts a data protection impact assessment (DPIA, GDPR Article 35(7)) for each dataset. The log supplies
 * the facts. Necessity, severity and acceptable risk are left to a person's judgment.
 */
import { exactStated } from "../../audit/statedDisclosure.ts";
import type { EntryRange } from "../assessment.ts";
import type { ModelExport } from "./disclosures.ts";
import { joined } from "./history.ts";
import type { JobRecord } from "./jobs.ts";
import { type ProcessingRecord, readersOf } from "./processing.ts";
import { budgetText, counted, listText, statedText, words } from "./wording.ts";

interface ImpactItem {
	readonly provision: string;
	readonly question: string;
	/** The finding from the audit log. */
	readonly finding: string | null;
	/** The part that a person must complete. */
	readonly open: string | null;
}

export interface ImpactDraft {
	readonly dataset: string;
	readonly items: readonly ImpactItem[];
	readonly entries: readonly EntryRange[];
}

const JUDGEMENTS = [
	item(
		"35(7)(d)",
		"Remaining risk",
		null,
		"Rate it. If it stays high, consult the supervisory authority first (Art. 36).",
	),
	item(
		"35(2), (9)",
		"Advice and views",
		null,
		"Add the data protection officer's advice and, where appropriate, the views of the people concerned.",
	),
	item("35(11)", "Decision and review", null, "Name who accepts the assessment, and when it is reviewed."),
];

export function impactDrafts(
	records: readonly ProcessingRecord[],
	jobs: readonly JobRecord[],
	exports: readonly ModelExport[],
): ImpactDraft[] {
	const readers = readersOf(jobs);
	const exported = Map.groupBy(exports, ({ job }) => job);
	return records.map((record) => {
		const own = readers.get(record.dataset) ?? [];
		const files = own.flatMap(({ job }) => exported.get(job) ?? []);
		return {
			dataset: record.dataset,
			items: [...description(record, own), ...risks(record, own, files.length), ...JUDGEMENTS],
			entries: joined([record, ...own, ...files].flatMap(({ entries }) => entries)),
		};
	});
}

function description(
	{ statement, recordsAtMost, sizeUnit, columnCount, recipients }: ProcessingRecord,
	jobs: readonly JobRecord[],
): ImpactItem[] {
	const special = statedText(statement, "specialCategories") ?? "not stated";
	const size = recordsAtMost === null ? "" : ` At most ${recordsAtMost} ${sizeUnit ?? "record"}s.`;
	const techniques = [...new Set(jobs.map(({ technique, name }) => words(technique ?? name)))];
	const read = jobs.reduce((most, { columnsRead }) => Math.max(most, columnsRead), 0);
	const basis = statedText(statement, "legalBasis");
	return [
		item(
			"35(3)",
			"Need for an assessment",
			`Special categories: ${special}.${size}`,
			"Decide whether this is large-scale, and whether models will be used to decide about people.",
		),
		item(
			"35(7)(a)",
			"Purpose",
			statement.purpose ?? null,
			statement.purpose === undefined ? "State it." : null,
		),
		item(
			"35(7)(a)",
			"Operations",
			jobs.length === 0
				? "No job has read the records."
				: `Read by ${counted(jobs.length, "job")}: ${listText(techniques)}. Other participants: ${listText(recipients)}.`,
			"Describe how the records are collected and how the results are used.",
		),
		item(
			"35(7)(b)",
			"Necessity and proportionality",
			`Legal basis: ${basis ?? "not stated"}. Retention date: ${statement.retainUntil ?? "not stated"}. ${counted(columnCount, "column")} described, up to ${read} read by a job.`,
			"Explain why less data would not serve the purpose.",
		),
	];
}

const UNIT_QUESTIONS = {
	record: "Epsilon is for one record: say whether a person has several.",
	person:
		"Epsilon is for one person: say whether a person has several identifiers, or rows at more organizations than the jobs assume.",
	mixed:
		"The total is not a guarantee per person, because some charges have another unit: say how many records a person has.",
} as const;

function risks(
	{ budget }: ProcessingRecord,
	jobs: readonly JobRecord[],
	exportedFiles: number,
): ImpactItem[] {
	const rate = "Rate likelihood and severity.";
	const unbounded = jobs.filter(({ safeguards }) => !safeguards.includes("differential_privacy"));
	const partlyExact = jobs.filter(
		(job) => !unbounded.includes(job) && exactStated(job.disclosure).length > 0,
	);
	const shared = jobs.filter(({ recipients }) => recipients.length > 0);
	const unhidden = shared.filter(({ safeguards }) =>
		safeguards.every((one) => one === "differential_privacy"),
	);
	const hiding = [...new Set(shared.flatMap(({ safeguards }) => safeguards))].filter(
		(one) => one !== "differential_privacy",
	);
	const names = (some: readonly JobRecord[]) => listText([...new Set(some.map(({ name }) => name))], 10);
	const inference = [
		`Differential privacy in ${jobs.length - unbounded.length} of ${counted(jobs.length, "job")}.`,
		budget && `Spent: ${budgetText(budget)}.`,
		unbounded.length > 0 && `No epsilon bounds what these reveal: ${names(unbounded)}.`,
		partlyExact.length > 0 && `Epsilon does not cover what these reveal exactly: ${names(partlyExact)}.`,
	];
	const exposure = [
		`Hidden by ${hiding.length === 0 ? "a secure sum or computation" : hiding.map(words).join(" or ")} in ${shared.length - unhidden.length} of ${counted(shared.length, "joint job")}.`,
		unhidden.length > 0 && `See what their protocols reveal: ${names(unhidden)}.`,
	];
	return [
		item(
			"35(7)(c), (d)",
			"Risk: a result reveals a person",
			inference.filter(Boolean).join(" "),
			`${rate} ${UNIT_QUESTIONS[budget?.unit ?? "record"]}`,
		),
		item(
			"35(7)(c), (d)",
			"Risk: a participant sees our contribution",
			exposure.filter(Boolean).join(" "),
			`${rate} Consider members who collude.`,
		),
		item(
			"35(7)(c), (d)",
			"Risk: a model serves another purpose",
			`${counted(exportedFiles, "model file")} exported here. Other participants keep their own copies.`,
			`${rate} Name the contracts that bind them.`,
		),
	];
}

function item(paragraph: string, question: string, finding: string | null, open: string | null): ImpactItem {
	return { provision: `Art. ${paragraph}`, question, finding, open };
}
