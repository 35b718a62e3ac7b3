/** Arranges a finished job's presentation and figures as a document, without knowing its technique. */
import { distinctName } from "#src/audit/memberNames.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import type { Figure } from "#src/charts/figure.ts";
import {
	type Block,
	type Document,
	type Field,
	fields,
	paragraph,
	type Section,
} from "#src/documents/blocks.ts";
import { fittedTables } from "#src/documents/columnWidths.ts";
import { withCorruption } from "#src/jobs/disclosure.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { coveredMembers } from "#src/jobs/results/coverage.ts";
import {
	dataSentences,
	describeGuarantee,
	disclosureParagraph,
	listText,
} from "#src/jobs/results/methods.ts";
import {
	type Cell,
	capitalized,
	cellText,
	inWords,
	type LabeledValue,
	type PrintedTable,
	type ResultSection,
	type ResultTable,
} from "#src/jobs/results/presentation.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { describeEarlierVersion } from "#src/jobs/stored/release.ts";
import { describePart, describeTotal, listCostFacts } from "#src/learning/formats/modelCost.ts";
import { unitText } from "#src/privacy/budget/unitText.ts";
import { metricsText } from "#src/techniques/training/evaluation/metricText.ts";
import {
	intervalNote,
	labelOfJob,
	qualityRows,
	verdictsOn,
} from "#src/techniques/training/evaluation/qualityText.ts";
import { smoothed } from "#src/techniques/training/evaluation/smoothing.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { SOFTWARE } from "../../version.ts";
import { restateDisclosure } from "../status/approvedStatement.ts";

/** Longer tables and lists would make hundreds of pages. The report says that it cut them, and the CSV has them whole. */
const [MAX_ROWS, MAX_LISTED] = [1000, 200];

/** A resolved job is plain data, so its JSON form is the job. */
export function specOf({ spec }: JobDetail): Specification {
	return spec as unknown as Specification;
}

export function namesIn({ participants }: JobDetail): (peer: string) => string {
	const names = new Map(participants.map(({ peer }) => [peer, distinctName(participants, peer)]));
	return (peer) => names.get(peer) ?? peer;
}

export function jobDocument(job: JobDetail, figures: readonly Figure[]): Document {
	const at = (job.finalEvaluation ?? job.history.at(-1))?.finishedAt ?? job.createdAt;
	const ordered = figures.toSorted((a, b) => (a.section ?? -1) - (b.section ?? -1));
	const figuresOf = (section: number | undefined): Block[] =>
		ordered.flatMap(({ title, caption, svg, section: own }, index) =>
			own === section ? [{ kind: "figure", title: `Figure ${index + 1}. ${title}.`, caption, svg }] : [],
		);
	const { sections = [], methods: own } = job.presentation?.result ?? {};
	// A technique's own methods end with a summary of the statement, which the whole statement replaces.
	const statement = own ? statementBlocks(job) : [];
	const methods =
		statement.length > 0
			? own!.with(-1, describeGuarantee(disclosureOf(specOf(job))))
			: (own ?? generalMethods(job));
	const general = [...resultBlocks(job), ...figuresOf(undefined)];
	const none = sections.length === 0 ? [paragraph("This organization received no result to show.")] : [];
	return {
		title: job.name,
		subtitle: `${capitalized(techniqueName(job))}, dataset ${job.dataset}, ${at.slice(0, 10)}`,
		at,
		identifier: `althing-job-${job.id}`,
		isPaper: true,
		sections: [
			{ title: "Overview", blocks: [...warnOfEarlierVersion(job), fields(...overviewOf(job))] },
			{ title: "Result", blocks: general.length === 0 ? none : general },
			...sections.map((section, index) => sectionOf(section, figuresOf(index))),
			{ title: "Methods", blocks: [...methods, ...describeEarlierParts(job)].map(paragraph) },
			{ title: "Disclosure statement", blocks: statement },
		].filter(({ blocks }) => blocks.length > 0),
	};
}

function warnOfEarlierVersion({ earlierVersion }: JobDetail): Block[] {
	const text = describeEarlierVersion(earlierVersion);
	return text ? [paragraph({ text, tone: "gap" })] : [];
}

/** The methods restate the job's own guarantee, which is not that of a model with further parts. */
function describeEarlierParts({ modelCost: cost }: JobDetail): string[] {
	if (cost?.counted === undefined || cost.parts.length === 1) return [];
	const earlier = cost.parts.slice(1).map((part) => describePart(part).join(": "));
	return [
		`That guarantee is for this job alone. The model also contains earlier releases: ${earlier.join("; ")}. Its total privacy cost is the composition of all of them: ${describeTotal(cost)}.`,
	];
}

function statementBlocks({ disclosure }: JobDetail): Block[] {
	const items = (disclosure?.items ?? []).map(({ what, to, protectionText, assumes }) => {
		const assumed = assumes.length === 0 ? "" : ` This assumes ${assumes.join("; ")}.`;
		return paragraph(`Revealed to ${to} (${protectionText}): ${what}.${assumed}`);
	});
	if (disclosure?.statusReason) items.push(paragraph(disclosure.statusReason));
	return items;
}

function techniqueName({ technique, techniqueTitle }: JobDetail): string {
	return techniqueTitle ?? inWords(technique);
}

/** A job without coverage ran at one organization, or left no result here. */
function contributorsOf({ coverage, participants, spec }: JobDetail): string[] {
	const members = coverage
		? coveredMembers(coverage)
		: participants.filter(({ peer, decision }) => decision === "accepted" && peer !== spec.recipient);
	return members.map(({ organization }) => organization).sort();
}

function describeLimit({ limit, promise }: JobDetail): string | undefined {
	if (limit === undefined || promise === undefined) return undefined;
	return `differential privacy: epsilon ${limit.epsilon}, delta ${limit.delta.toExponential()} ${unitText(promise)}, for the whole training`;
}

function overviewOf(job: JobDetail): Field[] {
	const { derivation = [], settings = [], result } = job.presentation ?? {};
	const { description } = job.spec;
	const guarantee = new Set(
		job.disclosure?.items.flatMap((item) => (item.protection === "public_size" ? [] : [item.protectionText])),
	);
	const costs = job.modelCost?.counted === undefined ? [] : listCostFacts(job.modelCost, job.limit);
	// Sections state their own settings and columns.
	const stated = result?.sections
		? derivation.filter(({ label }) => label !== "features" && label !== "label")
		: [...derivation, ...settings];
	return [
		...(typeof description === "string" ? [["Purpose", description] as const] : []),
		["Organizations", listText(contributorsOf(job))],
		["Proposed by", namesIn(job)(job.proposer)],
		...labeled(stated).filter(([, value]) => value !== ""),
		[
			"Privacy",
			describeLimit(job) ?? ([...guarantee].join("\n") || "Nothing that depends on records was revealed."),
		],
		...costs.map(([label, value]): Field => [capitalized(label), value]),
		["Job", job.id],
		["Report made with", SOFTWARE],
	];
}

function labeled(values: readonly LabeledValue[]): Field[] {
	return values.map(({ label, value }) => [capitalized(label), valueText(value)]);
}

function valueText(cell: Cell): string {
	if (typeof cell !== "object" || cell === null || !("list" in cell) || cell.list.length <= MAX_LISTED)
		return cellText(cell) ?? "–";
	return `${cell.list.length} entries, in the CSV report`;
}

function resultBlocks(job: JobDetail): Block[] {
	const {
		caption,
		sections,
		warnings = [],
		summary = [],
		values = [],
		tables = [],
		details = [],
	} = job.presentation?.result ?? {};
	const measured = [...smoothed(job.history), ...(job.finalEvaluation ? [job.finalEvaluation] : [])].findLast(
		metricsText,
	);
	const quality = measured?.testRecords === undefined ? [] : qualityRows(measured, labelOfJob(job));
	const trained: Field[] = [
		...(job.parameters === undefined ? [] : [["Parameters", job.parameters.toLocaleString("en")] as const]),
		...(job.model === undefined ? [] : [["Rounds", String(job.round)] as const]),
		...(measured && quality.length === 0
			? [[`Test metrics after ${measured.round} rounds`, metricsText(measured)!] as const]
			: []),
	];
	const against = quality.map(
		({ measure, model, baseline }): Field => [
			capitalized(measure),
			baseline ? `${model}; baseline ${baseline}` : model,
		],
	);
	const covered = { hasNoise: job.promise !== undefined, unit: job.promise?.unit, label: labelOfJob(job) };
	const judged =
		quality.length === 0
			? []
			: [intervalNote(measured!, covered), ...verdictsOn(measured!, covered.label, covered.hasNoise)];
	const facts = [...labeled(values), ...trained, ...against];
	return [
		...warnings.map(warningBlock),
		...[...(caption === undefined || sections ? [] : [caption]), ...summary, ...judged].map(paragraph),
		...(facts.length === 0 ? [] : [fields(...facts)]),
		...[...tables, ...details].flatMap((table) => tableBlocks(printed(table, job))),
	];
}

function printed({ title = "result", columns, rows }: ResultTable, job: JobDetail): PrintedTable {
	const nameOf = namesIn(job);
	const cut =
		rows.length > MAX_ROWS ? ` (the first ${MAX_ROWS} of ${rows.length} rows; the CSV report has all)` : "";
	return {
		title: capitalized(title) + cut,
		columns: columns.map((column) => capitalized(column || "statistic")),
		rows: rows.slice(0, MAX_ROWS).map((row) => row.map((cell) => nameOf(valueText(cell)))),
	};
}

function tableBlocks(table: PrintedTable): Block[] {
	// A group's size goes under its name.
	const columns = table.columns.map((title) => title.replace(/ (?=\(n [=≈] [\d,]+\)$)/, "\n"));
	return fittedTables({ kind: "results", ...table, columns });
}

function warningBlock({ message }: AnswerWarning): Block {
	return paragraph({ text: `Warning: ${message}`, tone: "gap" });
}

function sectionOf(
	{ title, warnings, summary, tables, notes }: ResultSection,
	figures: readonly Block[],
): Section {
	const noted = notes.length === 0 ? [] : [paragraph({ text: notes.join(" "), tone: "muted" })];
	const lead = [paragraph(summary.join(" ")), ...warnings.map(warningBlock)];
	return { title, blocks: [...lead, ...figures, ...tables.flatMap(tableBlocks), ...noted] };
}

function generalMethods(job: JobDetail): string[] {
	const { method, settings = [], derivation = [] } = job.presentation ?? {};
	const stated = settings
		.filter(({ value }) => valueText(value) !== "")
		.map(({ label, value }) => `${label}: ${valueText(value)}`)
		.join("; ");
	const technique = [techniqueName(job), method].filter(Boolean).join(", ");
	const computed = [
		...dataSentences(specOf(job).data.set, contributorsOf(job).length, derivation),
		`The technique was ${technique}${stated === "" ? "" : ` (${stated})`}.`,
	];
	if (job.disclosure && job.earlierVersion) return [computed.join(" "), restateDisclosure(job.disclosure)];

	const statement = withCorruption(disclosureOf(specOf(job)), job.assumedCorrupt);
	return [computed.join(" "), disclosureParagraph(statement, namesIn(job))];
}
