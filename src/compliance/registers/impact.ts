/**
 * Drafts a data protection impact assessment (DPIA, GDPR Article 35(7)) for each dataset. The log supplies
 * the facts. Necessity, severity and acceptable risk are left to a person's judgment.
 */
import type { EntryRange } from "../assessment.ts";
import type { ModelExport } from "./disclosures.ts";
import { joined } from "./history.ts";
import { type Findings, findings } from "./impactFindings.ts";
import type { JobRecord } from "./jobs.ts";
import { type ProcessingRecord, readersOf } from "./processing.ts";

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
		const found = findings(record, own, files.length);
		return {
			dataset: record.dataset,
			items: [...description(record, found), ...risks(record, found), ...JUDGEMENTS],
			entries: joined([record, ...own, ...files].flatMap(({ entries }) => entries)),
		};
	});
}

function description({ statement }: ProcessingRecord, found: Findings): ImpactItem[] {
	return [
		item(
			"35(3)",
			"Need for an assessment",
			found.need,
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
			found.operations,
			"Describe how the records are collected and how the results are used.",
		),
		item(
			"35(7)(b)",
			"Necessity and proportionality",
			found.necessity,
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

function risks({ budget }: ProcessingRecord, found: Findings): ImpactItem[] {
	const rate = "Rate likelihood and severity.";
	return [
		item(
			"35(7)(c), (d)",
			"Risk: a result reveals a person",
			found.inference,
			`${rate} ${UNIT_QUESTIONS[budget?.unit ?? "record"]}`,
		),
		item(
			"35(7)(c), (d)",
			"Risk: a participant sees our contribution",
			found.exposure,
			`${rate} Consider members who collude.`,
		),
		item(
			"35(7)(c), (d)",
			"Risk: a model serves another purpose",
			found.reuse,
			`${rate} Name the contracts that bind them.`,
		),
	];
}

function item(paragraph: string, question: string, finding: string | null, open: string | null): ImpactItem {
	return { provision: `Art. ${paragraph}`, question, finding, open };
}
