/**
 * The model card of an exported model (Mitchell et al. 2019, arXiv:1810.03993), in JSON and Markdown. It
 * states what was trained, by whom, on what data, at what privacy cost, and what the guarantee does not
 * cover.
 */

import { toHex } from "../../../crypto/encoding/cbor.ts";
import { EXACT_TEXT, type StatedDisclosure } from "../../audit/statedDisclosure.ts";
import type { SchemaSources } from "../../data/fieldSources.ts";
import { summarizeSources } from "../../data/sourceText.ts";
import { modelHash, outputUnits, parameterCount, parametersHash, type Task } from "../model.ts";
import { describePart, describeTotal, type ModelCost } from "./modelCost.ts";
import type { TrainedModel } from "./trainedModel.ts";

export interface PrivacySpent {
	/** The owner of the dataset that the budget belongs to. */
	readonly subject: string;
	/** The privacy unit by which neighboring datasets differ, e.g. "one record added or removed". */
	readonly unit: string;
	readonly epsilon: number;
	readonly delta: number;
	/** How epsilon was computed, e.g. "privacy-loss distribution, Poisson-subsampled Gaussian". */
	readonly accountant: string;
}

export const QUALITY_FILE = "quality.svg";

/** The metrics in words, each beside its baseline. */
export interface CardQuality {
	readonly rows: readonly {
		readonly measure: string;
		readonly model: string;
		readonly baseline: string | undefined;
	}[];
	readonly warnings: readonly string[];
	/** The content of {@link QUALITY_FILE}, and how to read it. It is not part of the JSON. */
	readonly figure?: { readonly svg: string; readonly caption: string } | undefined;
}

export interface ModelCardFacts {
	readonly job: { readonly name: string; readonly id: string };
	readonly federation: { readonly name: string; readonly members: number };
	/** The `model.kind` of the job that trained a network. A tree model's description has its own. */
	readonly modelKind?: string;
	/** Present if the model's description does not state it, as for a trainer's model or a survival model. */
	readonly task?: Task | "survival" | "unknown";
	readonly rounds: { readonly completed: number; readonly planned: number };
	readonly data: {
		readonly description: string;
		/** Sentences that say whose records the model covers and lacks. Absent if one organization trained alone. */
		readonly coverage?: readonly string[];
		/** The cohort and the derived columns, if the job chose any. */
		readonly derivation?: readonly string[];
		readonly features: readonly string[];
		readonly label: string;
		/** Where each field of the schema comes from. Absent if the node has no record of it. */
		readonly sources?: SchemaSources;
		readonly licence?: string;
	};
	/** The guarantee of all that the model contains. Empty if it has none, or if its total is unknown. */
	readonly privacy: readonly PrivacySpent[];
	/** The parts of that guarantee, and what it does not protect. Absent if no job trained the model. */
	readonly cost?: ModelCost;
	/** The disclosure statement of the job that trained the model. Absent if no job trained it. */
	readonly disclosure?: StatedDisclosure;
	/** The trainer's runtime, as reported by `Trainer.backend`. */
	readonly backend: string;
	/** The software and version that wrote the card. An earlier version may have trained the model. */
	readonly writtenBy?: string;
	readonly metrics: Readonly<Record<string, number>>;
	/** The 95 % intervals of the metrics, by the same names. The notes say what they cover. */
	readonly intervals?: Readonly<Record<string, readonly [low: number, high: number]>>;
	/** Notes on the test data and reliability of the metrics, one sentence each. */
	readonly metricNotes?: readonly string[];
	/** Present if the final evaluation has full metrics. */
	readonly quality?: CardQuality;
	/** Markdown lines on what the model depends on. They are not part of the JSON. */
	readonly explanation?: readonly string[];
	/** Limits of the guarantee, in addition to the card's own, one sentence each. */
	readonly limits: readonly string[];
	/** SHA-256 in hex of each exported file. */
	readonly files: Readonly<Record<string, string>>;
	/**
	 * The federation's signature, once the job has ended: a statement that names the files, with its Ed25519
	 * signature and public key in hex.
	 */
	readonly signature?: {
		readonly statement: string;
		readonly signature: string;
		readonly publicKey: string;
	};
}

export interface ModelCard<Described = TrainedModel["model"]> extends ModelCardFacts {
	readonly model: Described;
	readonly parameterCount: number;
	readonly hashes: { readonly model: string; readonly parameters: string };
}

/** @throws AlthingError `learning.parameter_count`. */
export function createModelCard({ model, parameters }: TrainedModel, facts: ModelCardFacts): ModelCard {
	return {
		...withGeneralLimits(facts),
		model,
		parameterCount: parameterCount(model),
		hashes: { model: toHex(modelHash(model)), parameters: toHex(parametersHash(model, parameters)) },
	};
}

/** Prepends the limitations that apply to every model to those in `facts`. */
export function withGeneralLimits(facts: ModelCardFacts): ModelCardFacts {
	return { ...facts, limits: [...listGeneralLimits(facts), ...facts.limits] };
}

function listGeneralLimits({ privacy, cost }: ModelCardFacts): string[] {
	if (cost?.counted !== undefined && cost.status !== "known") return [NO_TOTAL, ...PRIVATE_LIMITS];
	return privacy.length === 0 ? NOT_PRIVATE : PRIVATE_LIMITS;
}

const NO_TOTAL =
	"No epsilon can be stated for this model as a whole: it may reveal records from which an uncounted part was computed. The limits below apply to the counted parts.";

const NOT_PRIVATE = [
	"This model was trained without differential privacy: it may reveal records it was trained on.",
];

const PRIVATE_LIMITS = [
	"The guarantee bounds what the released models reveal about one unit of one subject's data; it does not hide facts that hold for the whole population.",
	"It assumes that each site ran the agreed software on its own data: what a site clipped and sampled cannot be checked by the others.",
];

/** The card as indented JSON. */
export function modelCardJson({ explanation: _, ...card }: ModelCard<object>): string {
	const quality = card.quality && { ...card.quality, figure: undefined };
	return `${JSON.stringify({ ...card, quality }, null, "\t")}\n`;
}

const TASKS: Readonly<Record<NonNullable<ModelCardFacts["task"]>, string>> = {
	survival: "time to an event",
	unknown: "not known to the node",
	regression: "regression",
	binary: "binary classification",
	multiclass: "multiclass classification",
};

/** The kinds whose names do not explain them. */
const KINDS: Readonly<Record<string, string>> = {
	additive:
		"additive: a sum of one curve or table for each column, and of a few interactions between two columns",
	trainer: "computed by the organizations' own trainers",
};

function describeKind(kind: string, task: ModelCardFacts["task"]): string {
	if (kind === "additive" && task === "survival")
		return "additive proportional hazards: the log hazard ratio is a sum of one curve or table for each column";
	return KINDS[kind] ?? kind.replaceAll("_", " ");
}

/** A network's card, as {@link cardMarkdown} writes it. */
export function modelCardMarkdown(card: ModelCard): string {
	const { tensors } = card.model;
	if (tensors !== undefined)
		return cardMarkdown(card, ["Tensors", `${tensors.length}`], card.explanation ?? []);

	const layers = card.model.layers.map((layer) =>
		layer.kind === "dense"
			? `dense ${layer.units}${layer.useBias ? "" : " (no bias)"}`
			: layer.kind === "activation"
				? layer.function
				: layer.kind,
	);
	// Two classes may be stored as a softmax of two outputs.
	const isBinary = outputUnits(card.model) === 2;
	return cardMarkdown(
		isBinary ? { ...card, model: { task: "binary" } } : card,
		card.modelKind === "additive"
			? [
					"Stored as",
					"a neural network that computes this sum, and has far more parameters than the sum itself",
				]
			: ["Layers", [`${card.model.inputs} inputs`, ...layers].join(", ")],
		card.explanation ?? [],
	);
}

/**
 * Renders the card as Markdown. Text from job files and peers is escaped, so it appears as written and cannot
 * add markup.
 * @param structure the table row that describes the model's architecture
 * @param section Markdown lines inserted verbatim after the first table
 */
export function cardMarkdown(
	card: ModelCard<{ readonly task: Task }>,
	structure: readonly [string, string],
	section: readonly string[],
): string {
	const pairs = (record: Readonly<Record<string, number | string>>) =>
		Object.entries(record).map(([key, value]): [string, string] => [key, String(value)]);
	return `${[
		`# Model card: ${escapeMarkdown(card.job.name)}`,
		"",
		...markdownTable(
			["Property", "Value"],
			[
				["Job", card.job.id],
				[
					"Federation",
					card.federation.members === 1
						? "none: one organization trained alone"
						: `${card.federation.name} (${card.federation.members} members)`,
				],
				["Rounds", `${card.rounds.completed} of ${card.rounds.planned}`],
				["Task", TASKS[card.task ?? card.model.task]],
				...(card.modelKind === undefined ? [] : [["Model", describeKind(card.modelKind, card.task)]]),
				structure,
				["Parameters", String(card.parameterCount)],
				["Backend", card.backend],
				...(card.writtenBy === undefined ? [] : [["Card written by", card.writtenBy]]),
			],
		),
		"",
		...(card.quality === undefined ? [] : qualityLines(card, card.quality)),
		...(section.length === 0 ? [] : [...section, ""]),
		"## Data",
		"",
		escapeMarkdown(card.data.description),
		"",
		...[...(card.data.coverage ?? []), ...(card.data.derivation ?? [])].map(
			(line) => `- ${escapeMarkdown(line)}`,
		),
		"- Features:",
		...card.data.features.map((feature) => `  - ${escapeMarkdown(feature)}`),
		`- Label: ${escapeMarkdown(card.data.label)}`,
		...listSourceLines(card.data.sources),
		...(card.data.licence === undefined ? [] : [`- Licence: ${escapeMarkdown(card.data.licence)}`]),
		"",
		"## Privacy spent",
		"",
		...privacyLines(card),
		"",
		...costLines(card.cost),
		...disclosureLines(card),
		"## Limits of the guarantee",
		"",
		...card.limits.map((limit) => `- ${escapeMarkdown(limit)}`),
		"",
		...(card.quality === undefined ? metricsSection(card, metricLines(card)) : []),
		"## Hashes (SHA-256)",
		"",
		...markdownTable(
			["What", "Hash"],
			[
				["model description", card.hashes.model],
				["parameters", card.hashes.parameters],
				...pairs(card.files),
			],
		),
		...signatureLines(card.signature),
	].join("\n")}\n`;
}

function listSourceLines(sources: SchemaSources | undefined): string[] {
	if (sources === undefined) return [];
	const lines = summarizeSources(sources).map(({ origin, fields }) => escapeMarkdown(`${origin}: ${fields}`));
	return ["- Sources of the schema:", ...lines.map((line) => `  - ${line}`)];
}

function metricsSection(
	{ metricNotes = [] }: ModelCardFacts,
	table: readonly string[],
	after: readonly string[] = [],
): string[] {
	const paragraphs = [...(table.length === 0 ? [] : [table.join("\n")]), ...metricNotes, ...after];
	return paragraphs.length === 0 ? [] : ["## Metrics", "", ...paragraphs.flatMap((text) => [text, ""])];
}

function qualityLines(card: ModelCardFacts, { rows, warnings, figure }: CardQuality): string[] {
	const cells = rows.map(({ measure, model, baseline = "none" }) => [measure, model, baseline]);
	const picture =
		figure && QUALITY_FILE in card.files
			? [`![ROC and calibration curves](${QUALITY_FILE})`, figure.caption]
			: [];
	return metricsSection(card, markdownTable(["Metric", "Value (95 % interval)", "Baseline"], cells), [
		...warnings.map((warning) => `**Warning:** ${escapeMarkdown(warning)}`),
		...picture,
	]);
}

function metricLines({ metrics, intervals }: ModelCardFacts): string[] {
	const rows = Object.entries(metrics).map(([name, value]): [string, string] => [name, `${value}`]);
	if (rows.length === 0) return [];
	if (intervals === undefined) return markdownTable(["Metric", "Value"], rows);
	return markdownTable(
		["Metric", "Value", "95 % interval"],
		rows.map(([name, value]) => [name, value, intervals[name]?.join(" to ") ?? ""]),
	);
}

const PARTS_NOTE =
	"The accountant combines these parts, which usually gives less than the sum of their epsilons. The total of `althing train` is the limit that was chosen or approved for all parts together. An organization may have spent less, for example because only the proposer measures its own file first.";

function costLines(cost: ModelCardFacts["cost"]): string[] {
	if (cost === undefined) return [];
	const parts = [
		"The model contains these releases:",
		"",
		...markdownTable(["Part", "Cost"], cost.parts.map(describePart)),
		"",
		...(cost.status === "known" ? [PARTS_NOTE, ""] : []),
	];
	// A training's limit can be above the epsilon of its only job.
	const hasBreakdown = cost.parts.length > 1 || (cost.parts[0]?.epsilon ?? 0) < (cost.epsilon ?? 0);
	return [
		...(hasBreakdown ? parts : []),
		"Not protected:",
		"",
		...cost.notProtected.map((item) => `- ${escapeMarkdown(item)}`),
		"",
	];
}

function privacyLines({ privacy, cost }: ModelCardFacts): string[] {
	if (privacy.length === 0 && cost?.counted !== undefined) return [`Total: ${describeTotal(cost)}.`];
	if (privacy.length === 0) return [`None. Results are ${EXACT_TEXT}.`];
	return markdownTable(
		["Subject", "Unit", "Epsilon", "Delta", "Accountant"],
		privacy.map(({ subject, unit, epsilon, delta, accountant }) => [
			subject,
			unit,
			epsilon.toPrecision(4),
			delta.toExponential(2),
			accountant,
		]),
	);
}

function disclosureLines({ disclosure, cost }: Pick<ModelCardFacts, "disclosure" | "cost">): string[] {
	if (disclosure === undefined) return [];
	const { items, status, statusReason } = disclosure;
	return [
		"## What the training revealed",
		"",
		...(cost?.status === "known" && cost.parts.length > 1
			? [
					`The epsilon in this table is only the training job's part of the model's ${describeTotal(cost)}.`,
					"",
				]
			: []),
		...markdownTable(
			["What", "To whom", "Protection", "Assumes"],
			items.map(({ what, to, protectionText, assumes }) => [
				what,
				to,
				protectionText,
				assumes.join("; ") || "nothing",
			]),
		),
		"",
		escapeMarkdown(`Status: ${status}. ${statusReason ?? ""}`.trimEnd()),
		"",
	];
}

function signatureLines(signature: ModelCardFacts["signature"]): string[] {
	if (signature === undefined) return [];
	return [
		"",
		"## Signature of the federation",
		"",
		"An ordinary Ed25519 signature, made by several members together, under this text:",
		"",
		...signature.statement
			.trimEnd()
			.split("\n")
			.map((line) => `    ${line}`.trimEnd()),
		"",
		...markdownTable(
			["What", "Value"],
			[
				["signature", signature.signature],
				["public key", signature.publicKey],
			],
		),
	];
}

/** Lines of a table, its cells escaped. */
export function markdownTable(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
	const line = (cells: readonly string[]) => `| ${cells.map(escapeMarkdown).join(" | ")} |`;
	return [line(head), `|${head.map(() => "---|").join("")}`, ...rows.map(line)];
}

/** Escapes untrusted text to a single line without markup. */
export function escapeMarkdown(text: string): string {
	return text.replace(/[\r\n]+/g, " ").replace(/[\\`*_{}[\]<>|#!]/g, "\\$&");
}
