/**
 * A model's card and its report. Both follow the TRIPOD+AI reporting guideline (Collins et al., BMJ 2024;385:e078378), and
 * have the same sections.
 */
import { type Figure, stackFigures } from "#src/charts/figure.ts";
import { listText } from "#src/jobs/results/methods.ts";
import type { CardEvaluation, ModelCardFacts } from "#src/learning/formats/modelCard.ts";
import { describeTotal } from "#src/learning/formats/modelCost.ts";
import { writeChecklist } from "./checklist.ts";
import { findTask, type ModelDescription } from "./description.ts";
import { writeMethods } from "./methods.ts";
import {
	createHeading,
	createWarning,
	joinSentences,
	type Part,
	type ReportSection,
	writeMarkdown,
} from "./parts.ts";
import { writeDisclosure, writePrivacy } from "./privacy.ts";

/** What only a report has. */
export interface ReportAdditions {
	/** It comes first. */
	readonly summary?: readonly Part[];
	/** Rows for the table of the summary. */
	readonly properties?: readonly (readonly [string, string])[];
	/** The figures of the course of the training. */
	readonly figures?: readonly Figure[];
}

const TASKS = {
	survival: "survival analysis (time to event)",
	unknown: "not known to the node",
	regression: "regression",
	binary: "binary classification",
	multiclass: "multiclass classification",
} as const;

/** The kinds whose names do not explain them. */
const KINDS: Readonly<Record<string, string>> = {
	additive:
		"additive: a sum of one curve or table for each column, and of a few interactions between two columns",
	trainer: "computed by the organizations' own trainers",
};

const APPENDIX_NOTE =
	'This is the disclosure statement of the training, for a data protection review. It is not meant for the manuscript. It addresses each participating organization as "you".';

/** Renders the card. Text from job files and peers appears as it was written, and cannot add markup. */
export function writeCard(description: ModelDescription): string {
	return writeMarkdown(`Model card: ${description.card.job.name}`, buildSections(description));
}

/** @param additions undefined for a card, which has a shorter checklist */
export function buildSections(description: ModelDescription, additions?: ReportAdditions): ReportSection[] {
	const { card } = description;
	const disclosure = writeDisclosure(card);
	const sections: ReportSection[] = [
		{ title: "Summary", parts: writeSummary(description, additions) },
		{ title: "Methods", parts: writeMethods(description, additions === undefined) },
		{ title: "Results", parts: writeResults(description, additions) },
		{ title: "Full model", parts: writeAvailability(description) },
		{ title: "Privacy spent", parts: writePrivacy(card) },
		{ title: "What the training revealed", parts: additions ? [] : disclosure },
		{ title: "Limitations", parts: [{ kind: "list", items: [...card.limits, ...listGaps(card)] }] },
		{ title: "Signature of the federation", parts: additions ? [] : writeSignature(card) },
		{
			title: "Appendix: What the training revealed",
			parts: additions && disclosure.length > 0 ? [APPENDIX_NOTE, ...disclosure] : [],
		},
		{ title: "TRIPOD+AI checklist", parts: writeChecklist(description, additions === undefined) },
	];
	return sections.filter(({ parts }) => parts.length > 0);
}

/** Returns the pictures that an exported card links to, by file name. Each holds the figures of one evaluation. */
export function drawCardPictures({
	reporting,
}: Pick<ModelCardFacts, "reporting">): [name: string, svg: string][] {
	return (reporting?.evaluations ?? []).flatMap(({ figures }, at, all) =>
		figures.length === 0 ? [] : [[namePicture(all, at), stackFigures(figures)]],
	);
}

function namePicture(evaluations: readonly CardEvaluation[], at: number): string {
	if (evaluations[at]!.kind === "test") return "quality.svg";
	return `validation-${evaluations.slice(0, at + 1).filter(({ kind }) => kind !== "test").length}.svg`;
}

function describeKind(kind: string, task: ModelCardFacts["task"]): string {
	if (kind === "additive" && task === "survival")
		return "additive proportional hazards: the log hazard ratio is a sum of one curve or table for each column";
	return KINDS[kind] ?? kind.replaceAll("_", " ");
}

function writeSummary(description: ModelDescription, additions?: ReportAdditions): Part[] {
	const { card, structure } = description;
	const { federation, cost, reporting } = card;
	const { members } = federation;
	const isPrivate = cost === undefined ? card.privacy.length > 0 : cost.counted !== undefined;
	const total = cost === undefined ? "" : ` Its total privacy cost is ${describeTotal(cost)}.`;
	const rows = [
		["Job", card.job.id],
		[
			"Federation",
			members === 1 ? "none: one organization trained alone" : `${federation.name} (${members} members)`,
		],
		...(additions?.properties ?? []),
		["Rounds", `${card.rounds.completed} of ${card.rounds.planned}`],
		["Task", TASKS[findTask(description)]],
		...(card.modelKind === undefined ? [] : [["Model", describeKind(card.modelKind, card.task)]]),
		structure,
		["Parameters", String(card.parameterCount)],
		["Backend", card.backend],
		...(card.writtenBy === undefined
			? []
			: [[additions ? "Report generated by" : "Card generated by", card.writtenBy]]),
	];
	return [
		...(card.versionWarning ? [createWarning(card.versionWarning)] : []),
		...(additions?.summary ?? []),
		...joinSentences(
			`This model${reporting?.outcome ? ` predicts ${reporting.outcome}. It` : ""} was developed on the records of ${members === 1 ? "one organization" : `${members} organizations`}.`,
			isPrivate
				? `The training used differential privacy.${total}`
				: 'It was trained without differential privacy, so read "Limitations" before you share it.',
		),
		{
			kind: "list",
			items: (reporting?.evaluations ?? []).flatMap(summarizeEvaluation),
		},
		{ kind: "table", columns: ["Property", "Value"], widths: [27, 73], rows },
	];
}

function summarizeEvaluation({ title, headline, overlapsTraining, verdict }: CardEvaluation): string[] {
	if (headline === undefined) return [];
	// A reader of the summary alone must not take these for new records.
	const overlap =
		overlapsTraining &&
		"These metrics may be optimistic, because some of the records or persons were also in the training data.";
	return joinSentences(`${title}: ${headline}.`, overlap, verdict);
}

function writeResults(
	{ card, fitted = [], effects = [] }: ModelDescription,
	additions?: ReportAdditions,
): Part[] {
	const evaluations = card.reporting?.evaluations ?? [];
	const ofEvaluations = evaluations.flatMap((evaluation, at): Part[] => {
		const file = namePicture(evaluations, at);
		return [
			createHeading(evaluation.title),
			...joinSentences(...evaluation.summary),
			...evaluation.warnings.map(createWarning),
			...evaluation.tables.map((table) => ({
				kind: "results" as const,
				...table,
				title: additions ? `${table.title}, ${evaluation.caption}` : table.title,
			})),
			...joinSentences(evaluation.verdict),
			...joinSentences(...evaluation.notes).map((text) => ({ kind: "note" as const, text })),
			{ kind: "figures", figures: evaluation.figures, file: file in card.files ? file : undefined },
		];
	});
	return [
		...(evaluations.some(({ kind }) => kind === "test") ? [] : writeBasicMetrics(card)),
		...ofEvaluations,
		...joinSentences(card.reporting?.omitted),
		...fitted,
		...writeFigures("Effects of the predictors", "each predictor's importance and effect", effects),
		...writeFigures("Training progress", "the metrics in each round", additions?.figures ?? []),
	];
}

function writeFigures(title: string, content: string, figures: readonly Figure[]): Part[] {
	return figures.length === 0
		? []
		: [createHeading(title), `The following figures show ${content}.`, { kind: "figures", figures }];
}

/** A model without full metrics has only a loss and an accuracy or an error, or those that its trainer defines. */
function writeBasicMetrics({ metrics, intervals, metricNotes = [] }: ModelCardFacts): Part[] {
	const rows = Object.entries(metrics).map(([name, value]) => [
		name,
		String(value),
		...(intervals === undefined ? [] : [intervals[name]?.join(" to ") ?? ""]),
	]);
	const columns = ["Metric", "Value", ...(intervals === undefined ? [] : ["95 % interval"])];
	const parts: Part[] = [
		...(rows.length === 0 ? [] : [{ kind: "results" as const, title: "Test metrics", columns, rows }]),
		...metricNotes,
	];
	return parts.length === 0 ? [] : [createHeading("Metrics"), ...parts];
}

function writeAvailability({ card }: ModelDescription): Part[] {
	const isOwnCode = card.modelKind === "trainer";
	return [
		isOwnCode
			? "`althing model export` writes the model's weights. The trainer's code is needed to make predictions with them. The following SHA-256 hashes identify the model."
			: "`althing model export` writes the full model, including its preprocessing, to a file that can be used for predictions without Althing. The following SHA-256 hashes identify the model.",
		{
			kind: "table",
			columns: ["Item", "Hash"],
			widths: [22, 78],
			rows: [
				["model description", card.hashes.model],
				["parameters", card.hashes.parameters],
				...Object.entries(card.files),
			],
		},
	];
}

/** Returns the limitations that follow from the evaluations that the document has, or lacks. */
function listGaps({ reporting, cost }: ModelCardFacts): string[] {
	const evaluations = reporting?.evaluations ?? [];
	const validations = evaluations.filter(({ kind }) => kind === "federation" || kind === "own");
	const overlapping = evaluations
		.filter(({ overlapsTraining }) => overlapsTraining)
		.map(({ title }) => `"${title}"`);
	return [
		overlapping.length > 0 &&
			`In the results under ${listText(overlapping)}, some of this organization's records or persons were also in the training data. Those metrics may be optimistic, and are not an independent validation.`,
		evaluations.every(({ kind, isInternal, headline }) => kind === "test" || isInternal || !headline) &&
			"This document reports no validation at other centers or in another time period. Performance can be worse in those settings.",
		!evaluations.some(({ hasSubgroups }) => hasSubgroups) &&
			"This document reports no performance in subgroups, so it cannot show that the model serves all groups equally well.",
		cost?.counted !== undefined &&
			validations.length > 0 &&
			"The model's epsilon does not cover the validations under Results. Each validation states its own privacy protection.",
	].filter((gap) => gap !== false);
}

function writeSignature({ signature }: ModelCardFacts): Part[] {
	if (signature === undefined) return [];
	const lines = signature.statement.trimEnd().split("\n");
	return [
		"Several members jointly signed the following text with a standard Ed25519 signature:",
		{ kind: "markdown", lines: lines.map((line) => `    ${line}`.trimEnd()) },
		{
			kind: "table",
			columns: ["Item", "Value"],
			widths: [22, 78],
			rows: [
				["signature", signature.signature],
				["public key", signature.publicKey],
			],
		},
	];
}
