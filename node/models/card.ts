/** Builds the facts on a model card: provenance, privacy loss, and the limits of the guarantee. */

import { describeEarlierVersion } from "#src/jobs/stored/release.ts";
import { distinctName } from "../../src/audit/memberNames.ts";
import { stateDisclosure, withExactItem } from "../../src/catalog/disclosureText.ts";
import { derivationFacts } from "../../src/data/derivation/derivationText.ts";
import { registeredSchemaOf } from "../../src/data/derivation/effectiveSchema.ts";
import { BUCKETS } from "../../src/data/features/buckets.ts";
import { embeddingText, isEmbedded } from "../../src/data/features/embeddedColumns.ts";
import {
	type CategoryColumn,
	columnsOf,
	type FeatureColumn,
	isDated,
} from "../../src/data/features/featureColumns.ts";
import { cyclesOf } from "../../src/data/features/timestamps.ts";
import { omitIgnoredColumns, type SchemaSources } from "../../src/data/fieldSources.ts";
import { isRehearsalSchema, REHEARSAL_MODEL_WARNING } from "../../src/data/rehearsalSchema.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { describeExactFields } from "../../src/data/sourceText.ts";
import { BUCKETS_NOTE, hasHashedCategory } from "../../src/jobs/results/bucketNames.ts";
import { type Coverage, coverageSummary, coverageWarnings } from "../../src/jobs/results/coverage.ts";
import { capitalized } from "../../src/jobs/results/presentation.ts";
import { outputNames } from "../../src/learning/formats/describedRecords.ts";
import type { ModelCardFacts } from "../../src/learning/formats/modelCard.ts";
import type { ModelCost } from "../../src/learning/formats/modelCostSchema.ts";
import type { Model } from "../../src/learning/model.ts";
import { informative } from "../../src/techniques/training/evaluation/metricText.ts";
import { argumentsText } from "../../src/techniques/training/job/scriptArguments.ts";
import type { JobDetail } from "../api/jobs/jobs.ts";
import { SOFTWARE } from "../version.ts";
import { cardMetrics, choiceNotes, metricNotes } from "./cardMetrics.ts";
import { findFamily } from "./families.ts";
import type { ModelSpec } from "./jobModel.ts";
import { mechanismLimits, unitIn } from "./privacyStatement.ts";
import type { LoadedModel } from "./recordedModels.ts";
import { factsOf, shownMetrics } from "./records.ts";

/** What a card says of the members, and of the statement that they approved. It is unknown once the node has left the job's federation. */
export type JobMembers = Pick<JobDetail, "coverage" | "assumedCorrupt" | "disclosure"> & {
	/** The members, as they answered the proposal from which the job's dataset was made. */
	readonly proposedTo?: JobDetail["participants"] | undefined;
};

export const UNCERTIFIED =
	"The job stopped before the participants had certified this round, so their models may differ. Compare this model's hash with the hashes of their models.";

/** Returns the facts for a card that is not accompanied by exported files. */
export function cardFacts(
	{ job, spec, record, earlierVersion, isBest = false }: LoadedModel & { readonly isBest?: boolean },
	cost: ModelCost,
	{ coverage, assumedCorrupt, disclosure, proposedTo = [] }: JobMembers = {},
	schemaSources?: SchemaSources,
): ModelCardFacts {
	const facts = factsOf(record);
	const { description } = spec.data;
	const shown = informative(shownMetrics(facts, { spec, earlierVersion }));
	const isSingleOrganization = facts.participants === 1;
	const family = findFamily(spec);
	const { modelKind, task, isBinned } = family.describe(spec);
	const { localTechnique = "differential_privacy" } = family;
	const exactFields = describeExactFields(schemaSources ?? []);
	// A model stores the federated form of its job, even if a single organization trained it.
	const stated =
		(earlierVersion === undefined ? undefined : disclosure) ??
		stateDisclosure(isSingleOrganization ? { ...spec, technique: localTechnique } : spec, {
			corruption: assumedCorrupt,
			nameOf: (peer) => (peer === spec.recipient ? distinctName(coverage?.members ?? [], peer) : peer),
		});
	const hasUncoveredFields = exactFields !== undefined && cost.status !== "not_private";
	const card: ModelCardFacts = {
		job: { name: job.name, id: job.jobId },
		federation: { name: job.federation, members: facts.participants },
		...(modelKind !== undefined && { modelKind }),
		rounds: { completed: record.round, planned: spec.training.rounds },
		data: {
			description: `${spec.description ?? `Dataset "${spec.data.set}"`}, with schema "${description.name}". The records stayed ${isSingleOrganization ? "at the organization" : `with the ${facts.participants} participants`}.`,
			...(coverage && { coverage: coverageLines(coverage) }),
			...derivationLines(description),
			features: featureLines(description, isBinned),
			label: labelLine(description, { task }),
			...(schemaSources && { sources: omitIgnoredColumns(schemaSources, registeredSchemaOf(description)) }),
		},
		privacy: privacyOf(spec, cost, facts.epsilonSpent === undefined && spec.recipient !== undefined),
		cost,
		disclosure: hasUncoveredFields
			? withExactItem(stated, { id: "exact_schema", what: exactFields, to: "anyone who has the model" })
			: stated,
		backend: job.backend,
		writtenBy: SOFTWARE,
		...cardMetrics(spec, shown),
		metricNotes: [...metricNotes(spec, shown, record.round), ...choiceNotes(spec, shown, isBest)],
		versionWarning: describeEarlierVersion(earlierVersion),
		limits: [
			...(isRehearsalSchema(description) ? [REHEARSAL_MODEL_WARNING] : []),
			...(facts.uncertified === undefined ? [] : [UNCERTIFIED]),
			...(hasUncoveredFields ? [`Epsilon does not cover ${exactFields}.`] : []),
			...describeAbsentColumns(proposedTo),
			...mechanismLimits(spec, isSingleOrganization),
			...startLimits(spec, cost),
			...trainerLimits(spec),
			...(hasHashedCategory(description) ? [BUCKETS_NOTE] : []),
		],
		files: {},
	};
	return spec.model.kind === "trainer" ? ofTrainer(card, description) : card;
}

/** A card leaves the federation with its model, so it does not say why a member is lacking. */
function coverageLines(coverage: Coverage): string[] {
	const warnings = coverageWarnings(coverage, false).map(({ message }) => `Warning: ${message}`);
	return [coverageSummary(coverage), ...warnings];
}

/** The members know who lacks a column. A card leaves the federation, so it only counts them. */
function describeAbsentColumns(
	members: readonly { readonly absentColumns?: string[] | undefined }[],
): string[] {
	const absent = members.flatMap(({ absentColumns = [] }) => absentColumns);
	return [...Map.groupBy(absent, (name) => name)].map(
		([name, { length }]) =>
			`${length === 1 ? "One organization" : `${length} organizations`} approved the training with a file that lacked the column "${name}", so the column is missing in all of those records. The effect of a missing "${name}" therefore also reflects other differences between those records and the rest. The effects of categories that occur mainly in those records, such as a country or a ward, are unreliable. Predictions for such records are also unreliable if "${name}" is filled in, so leave it empty for them.`,
	);
}

/** Of a trainer's model, the node knows only the tensors and the label that the schema states. */
function ofTrainer(card: ModelCardFacts, { label }: DatasetSchema): ModelCardFacts {
	const features = ["read and preprocessed by the trainers' code, so the node does not know them"];
	const stated = (task: NonNullable<ModelCardFacts["task"]>, text: string) => ({
		...card,
		task,
		backend: "the trainers' code",
		data: { ...card.data, features, label: text },
	});
	if (label.kind === "none") return stated("unknown", "none in the schema");
	if (label.kind !== "class") return stated("regression", `${label.column}, a number`);
	const task = label.classes.length === 2 ? "binary" : "multiclass";
	return stated(task, `${label.column}, one of ${listed(label.classes)}`);
}

const NEIGHBORS = {
	record: "one record added or removed",
	person: "all rows of one person added or removed",
	organization: "all records of one organization, or none",
} as const;

/**
 * A model without a known total has no entry, so that no program reads a part as the whole.
 * @param isReceived whether this organization contributed no records, so that it knows only the job's bound
 */
function privacyOf(
	spec: ModelSpec,
	{ status, counted }: ModelCost,
	isReceived: boolean,
): ModelCardFacts["privacy"] {
	if (status !== "known" || counted === undefined) return [];
	return [
		{
			subject: `records of "${spec.data.set}" at ${isReceived ? "each participant, as stated by the job" : "the organization that generated this card"}`,
			unit: NEIGHBORS[unitIn(spec)],
			epsilon: counted.epsilon,
			delta: counted.delta,
			accountant: `${describeAccountant(spec, counted.method)}; discrete noise is accounted for as a post-processing of Gaussian noise`,
		},
	];
}

function describeAccountant({ privacy }: ModelSpec, method: string): string {
	if (method === "sum") return "the sum of the components' guarantees";
	if (method === "rdp-filter")
		return "Renyi privacy filter over all components, each of which may depend on the earlier ones";
	if ("noiseSchedule" in privacy && privacy.noiseSchedule === "adaptive")
		return "Renyi privacy filter, for noise that adapts to earlier releases";
	return "the tighter of privacy loss distribution and Renyi accounting";
}

function startLimits({ model }: ModelSpec, { parts }: ModelCost): string[] {
	if (!("start" in model) || model.start === undefined) return [];
	if (parts.some(({ kind }) => kind === "starting_model"))
		return [`Training continued from another model (parameters ${model.start}).`];
	return [
		`The node cannot determine whether the initial parameters (${model.start}) were trained elsewhere. If they were, the privacy loss of that training is not counted here.`,
	];
}

const BUFFERS_LIMIT =
	"The model includes the mean of the organizations' buffers, such as the running statistics of batch normalization. No norm bound limits an organization's contribution to these buffers.";

function trainerLimits(spec: ModelSpec): string[] {
	const { model, privacy } = spec;
	if (model.kind !== "trainer") return [];
	const code = `${model.code}${model.arguments === undefined ? "" : ` with the arguments \`${argumentsText(model.arguments)}\``}`;
	if (privacy.mechanism === "none" || privacy.unit === "client")
		return [
			`Each organization ran the training code ${code} in a process of its own.`,
			...(model.buffers === undefined ? [] : [BUFFERS_LIMIT]),
		];
	return [
		`Each organization computed gradients with its own process, running code ${code}. Epsilon holds only if that code clips each ${unitIn(spec)}'s gradient individually. Every node tests this on some of its records before its first private round, and does not take part if the test fails.`,
	];
}

/** The card has its own lines for the label and the features. */
function derivationLines(description: DatasetSchema): Pick<ModelCardFacts["data"], "derivation"> {
	const facts = derivationFacts(description).filter(({ label }) => label !== "label" && label !== "features");
	return facts.length === 0
		? {}
		: { derivation: facts.map(({ label, value }) => `${capitalized(label)}: ${value}`) };
}

/** @param isBinned whether the model uses binned values instead of scaled ones */
function featureLines({ features }: DatasetSchema, isBinned: boolean): string[] {
	const range = { unit: ", scaled to [0, 1]", symmetric: ", scaled to [-1, 1]", none: "" }[features.scale];
	const clamped = (least: number | string, largest: number | string) =>
		`clamped to [${least}, ${largest}]${isBinned ? ", in bins" : range}`;
	if ("count" in features && typeof features.bounds[0] === "number") {
		const [least, largest] = features.bounds as [number, number];
		return [`${features.count} numbers, each ${clamped(least, largest)}`];
	}
	return columnsOf(features).map((column) => {
		if (isEmbedded(column)) return `${column.name}: ${embeddingText(column)}`;
		const inputs =
			column.kind === "category"
				? categoryText(column)
				: column.kind === "yes-no"
					? "yes or no"
					: `${isDated(column) ? `a ${column.kind} ` : ""}${clamped(column.bounds[0], column.bounds[1])}`;
		const unit =
			column.kind === "number" && column.unit !== undefined && !column.name.includes(column.unit)
				? ` (${column.unit})`
				: "";
		const missing =
			column.kind === "category" || column.missing === undefined
				? ""
				: isBinned
					? "; missing values have a separate bin"
					: `; a missing value can have its own effect (the model receives the placeholder ${column.missing}, and a flag that marks it as missing)`;
		return `${column.name}${unit}${column.kind === "number" ? "" : ":"} ${inputs}${richText(column, isBinned)}${missing}`;
	});
}

function categoryText({ values, hashed }: CategoryColumn): string {
	if (values.length === 0) return "any code";
	return `${hashed ? "text that is hashed into one of the buckets" : "one of"} ${listed(values)}, or another value`;
}

/** Describes what a model makes of a timestamp, of codes and of `spacing`. */
function richText(column: FeatureColumn, isBinned: boolean): string {
	const notes: string[] = [];
	const cycles = column.kind === "timestamp" ? cyclesOf(column) : [];
	const hasBits = "codes" in column && !isBinned;
	if (cycles.length > 0)
		notes.push(isBinned ? "only the date is used" : `the model also uses its ${cycles.join(", ")}`);
	if ("spacing" in column) notes.push("on a logarithmic scale");
	if (hasBits)
		notes.push(
			`a frequent value can have its own effect, which is looked up by hashing the value into one of ${BUCKETS.toLocaleString("en")} buckets`,
		);
	if (column.kind === "category" && (column.hashed || hasBits))
		notes.push("the ONNX file needs ONNX Runtime's operators Tokenizer and MurmurHash3 (com.microsoft)");
	return notes.map((note) => `; ${note}`).join("");
}

function listed(values: readonly string[]): string {
	return values.map((value) => (value.includes(",") ? `"${value}"` : value)).join(", ");
}

/** Describes the label and the outputs, in the order of the exported files. */
function labelLine({ label }: DatasetSchema, model: Pick<Model, "task">): string {
	if (label.kind === "none") return "none";
	if (label.kind === "survival") return `the time until ${label.event}, in the unit of ${label.column}`;
	const outputs = outputNames(model, { label });
	if (label.kind === "class") {
		const given = outputs.length === 1 ? `one output: ${outputs[0]}` : `outputs: ${outputs.join(", ")}`;
		return `${label.column}, one of ${listed(label.classes)}; ${given}`;
	}
	const [least, largest] = label.bounds;
	return `${label.column}, a number clamped to [${least}, ${largest}] in training; the output is in the same unit as the label`;
}
