/** The plain summary of a proposed job: who asks, why, for which data, what others learn and what it costs. */

import type { StatedDisclosure } from "../../src/audit/statedDisclosure.ts";
import { plainDisclosure } from "../../src/catalog/plainDisclosure.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { disclosureOf, traitsOf } from "../../src/catalog/techniques.ts";
import {
	labelName,
	listLabelColumns,
	registeredSchemaOf,
} from "../../src/data/derivation/effectiveSchema.ts";
import type { DerivationKeys } from "../../src/data/features/derivationKeys.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import { caseless } from "../../src/data/features/text.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { isSameValue } from "../../src/data/schemaDifferences.ts";
import { exactItems } from "../../src/jobs/disclosure.ts";
import { listText } from "../../src/jobs/results/methods.ts";
import { capitalized, inWords } from "../../src/jobs/results/presentation.ts";
import type { Specification } from "../../src/jobs/specification.ts";
import { isMeasuring } from "../../src/techniques/queries/followedBy.ts";
import { type Proposal, readProposal } from "../../src/techniques/queries/proposal.ts";
import { plainAnalyses } from "../../src/techniques/study/job/plainAnalyses.ts";
import type { ResolvedStudyJob } from "../../src/techniques/study/job/studyJob.ts";
import { argumentsText } from "../../src/techniques/training/job/scriptArguments.ts";
import type { InboxDetail } from "../api/operations/inbox.ts";
import { factsOf } from "./facts.ts";

type Brief = NonNullable<InboxDetail["brief"]>;

export interface BriefSetting extends Pick<InboxDetail, "budget"> {
	/** The submitter's name, distinct from its namesakes'. */
	readonly submitter: string;
	/** The number of members that may be corrupt. */
	readonly corruption: number;
	readonly bringsRecords: boolean;
	/** The columns that the job reads here. Undefined if the dataset is not registered. */
	readonly columns: string | undefined;
	/** Their names, as this organization's file spells them. */
	readonly ownColumns: readonly string[];
	readonly disclosure: StatedDisclosure;
	/** Set for a training on a dataset that a proposal has made, with or without a measurement. */
	readonly origin?: "measured" | "exact" | undefined;
	/** Whether `althing train` wrote the description for the model card, so that it gives no reason. */
	readonly hasGeneratedDescription?: boolean | undefined;
	/** Set if this node has verified that a training and its dataset's measurement stay within this together. */
	readonly limit?: { readonly epsilon: number; readonly delta: number } | undefined;
}

interface Filter {
	readonly where?: string | readonly unknown[];
	readonly onePerPerson?: object;
}

/** The sections besides `data` that can select rows. */
interface Filters {
	readonly query?: Filter;
	readonly program?: Filter & { readonly scored?: Filter };
	readonly analyses?: readonly Filter[];
}

const MAX_PURPOSE_CHARACTERS = 200;
const MAX_NAMED_COLUMNS = 4;

const TASKS: Readonly<Record<string, string>> = {
	federated_learning: "Training a model together",
	differential_privacy: "Training a model on your records alone",
	local_training: "Training a model on your records alone, without noise",
	vertical_learning: "Training a model on linked records",
	query: "A query",
	secure_mpc: "A joint computation",
	homomorphic_encryption: "A joint computation",
	psi: "Finding shared records",
};

/** Only the entries marked `isQuoted` hold text that the submitter can choose freely. */
export function jobBrief(spec: ResolvedSpecification, setting: BriefSetting): Brief {
	const { exact, noised, worst, size, caveats } = plainDisclosure(spec, setting.corruption);
	return [
		{ name: "Who asks", text: singleSpaced(setting.submitter), isQuoted: true },
		purposeOf(spec, setting),
		...argumentsOf(spec),
		...askedColumnsOf(spec, setting),
		...factsOf({
			What: taskText(spec, setting.ownColumns),
			"Your data": setting.bringsRecords
				? `${dataText(spec, setting.columns)} ${size}`.trim()
				: "None: your organization only computes.",
			Recipient: spec.recipient && "The requester contributes no records, and receives the result.",
			"Shared exactly": `${exact} ${setting.disclosure.keysQueriedText ?? ""}`.trim(),
			"Shared with noise": noised,
			"At worst": worst,
			Cost: costText(spec, setting),
			Caveats: caveats,
		}),
	];
}

/** Blank and invisible characters could start a line that seems to be the node's. */
export function singleSpaced(text: string): string {
	return text.replace(/[\s\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}\u2800]+/gu, " ").trim();
}

function purposeOf({ description = "" }: ResolvedSpecification, setting: BriefSetting): Brief[number] {
	const characters = [...singleSpaced(description)];
	if (characters.length === 0 || setting.hasGeneratedDescription)
		return { name: "Why", text: "No purpose is stated." };

	const text = characters.slice(0, MAX_PURPOSE_CHARACTERS).join("");
	return characters.length > MAX_PURPOSE_CHARACTERS
		? { name: "Why (shortened)", text: `${text}…`, isQuoted: true }
		: { name: "Why", text, isQuoted: true };
}

/** Arguments steer code that may already be approved, so the first screen shows them. */
function argumentsOf(spec: ResolvedSpecification): Brief {
	const text = argumentsText(traitsOf(spec).code?.arguments);
	return text === "" ? [] : [{ name: "Arguments", text, isQuoted: true }];
}

/** Lists what a file must hold, also when its training is repeated. No registered dataset vouches for these names. */
function askedColumnsOf(spec: ResolvedSpecification, { origin }: BriefSetting): Brief {
	const proposal = readProposal(spec) ?? (origin && restateProposal(spec));
	if (proposal === undefined) return [];
	const { features, label, person } = proposal.schema;
	const columns = columnsOf(features);
	const predicted = proposal.targets.map((name) => {
		if (label.kind === "class" && label.column === name) return `${name} (${label.classes.join(", ")})`;
		const column = columns.find((one) => one.name === name);
		if (column?.kind === "category") return `${name} (${column.values.join(", ")})`;
		return `${name} (${column?.kind === "yes-no" ? "yes or no" : "a number"})`;
	});
	const others = columns.filter(({ name }) => !proposal.targets.includes(name));
	return Object.entries({
		...(predicted.length > 0 && { Predicts: predicted.join(" until ") }),
		From: others.map(({ name }) => name).join(", "),
		...(person !== undefined && { "Person column": person }),
	}).map(([name, text]) => ({ name, text: singleSpaced(text), isQuoted: true }));
}

/** A training that chooses its own features is described by the table of its columns alone. */
function restateProposal({ data }: ResolvedSpecification): Pick<Proposal, "schema" | "targets"> | undefined {
	if (data.description === undefined) return undefined;
	const [schema, targets] = [registeredSchemaOf(data.description), listLabelColumns(data.description)];
	const listNames = ({ features }: DatasetSchema) => columnsOf(features).map(({ name }) => name);
	const isOfAll = isSameValue([...listNames(data.description), ...targets].sort(), listNames(schema).sort());
	return isOfAll ? { schema, targets } : undefined;
}

function taskText(spec: ResolvedSpecification, ownColumns: readonly string[]): string {
	if (isMeasuring(spec))
		return "Measuring these columns together, and then training one model. One approval covers both.";
	if (spec.technique === "study") {
		const study = spec as Specification as ResolvedStudyJob;
		return `${capitalized(plainAnalyses(study, (names) => ownNamesText(names, ownColumns)))}.`;
	}
	if (traitsOf(spec).evaluates !== undefined) return "Testing a trained model.";
	// Keywords of the job file, which the submitter cannot invent.
	const { model, query, program } = spec as Partial<
		Record<"model" | "query" | "program", { kind?: string; name?: string }>
	>;
	const keyword = query?.kind ?? program?.name;
	const task = TASKS[spec.technique] ?? inWords(spec.technique);
	if (model?.kind !== undefined) return `${task}. The type of model is ${inWords(model.kind)}.`;
	return keyword === undefined
		? `${task}.`
		: `${task}: ${inWords(keyword.replace(/[A-Z]/g, " $&").toLowerCase())}.`;
}

/** Only counts the names that this organization's file lacks, because the submitter can choose those freely. */
function ownNamesText(names: readonly string[], ownColumns: readonly string[]): string {
	const own = new Map(ownColumns.map((name) => [caseless(name), name]));
	const named = names.flatMap((name) => own.get(caseless(name)) ?? []).slice(0, MAX_NAMED_COLUMNS);
	const more = names.length - named.length;
	const counted = `${more} ${named.length > 0 ? "more " : ""}${more === 1 ? "column" : "columns"}`;
	return listText(more === 0 ? named : [...named, counted]);
}

const ASKED_FILE = "A file that you choose, containing these columns.";

function dataText(spec: ResolvedSpecification, columns: string | undefined): string {
	const chosen = dataChoicesOf(spec);
	const selectsRows = filtersRows(spec) || chosen.some(({ where }) => where !== undefined);
	const choosesLabel = chosen.some(({ label }) => label !== undefined);
	const choices = [
		selectsRows && "selects rows",
		!selectsRows && choosesLabel && "chooses the label (rows without one are left out)",
		chosen.some(({ derive = [] }) => derive.length > 0) && "derives columns",
	].filter((choice) => choice !== false);

	const read = columns === undefined ? "which is not registered here" : `columns: ${columns}`;
	const isAsked = readProposal(spec) !== undefined && columns === undefined;
	if (isAsked && spec.technique !== "study") return ASKED_FILE;
	const records = isAsked ? ASKED_FILE : `Dataset ${spec.data.set}, ${read}.`;
	return `${records}${choices.length === 0 ? "" : ` The requester ${listText(choices)}.`}`;
}

/** Returns the keys under `data` that apply at any participant. A label is listed unless it is known to be the registered one. */
function dataChoicesOf(spec: ResolvedSpecification): DerivationKeys[] {
	const keyed = traitsOf(spec).choices;
	if (keyed) return [keyed.common, ...Object.values(keyed.at)];

	const schema = spec.data.description;
	if (schema?.derivation === undefined) return [];
	const { from, where, columns } = schema.derivation;
	const label = labelName(schema);
	const isRegistered = label === labelName(from) && schema.label.kind !== "survival";
	return [{ where, derive: columns, label: isRegistered ? undefined : label }];
}

/** Whether a query, a program or an analysis has conditions of its own. */
function filtersRows(spec: ResolvedSpecification): boolean {
	const { query, program, analyses = [] } = spec as Filters;
	return [query, program, program?.scored, ...analyses].some(
		({ where = [], onePerPerson } = {}) => where.length > 0 || onePerPerson !== undefined,
	);
}

function costText(spec: ResolvedSpecification, setting: BriefSetting): string {
	const { bringsRecords, budget, origin, limit } = setting;
	if (!bringsRecords) return "No privacy budget is spent.";
	const { promise } = traitsOf(spec);
	if (promise === undefined)
		return "No privacy budget is spent. Exact results are not limited by any budget.";
	const { epsilon } = isMeasuring(spec) ? spec.followedBy : (limit ?? promise);
	const uncovered =
		exactItems(disclosureOf(spec)).length > 0 ? " Exact results are not limited by any budget." : "";
	if (budget === undefined) return `Privacy budget, for a job with epsilon ${epsilon}.${uncovered}`;

	// Rounded so that the cost is never understated.
	const { epsilonBefore, epsilonAfter, epsilonLimit } = budget;
	const percentOf = (epsilon: number) => Math.ceil((100 * epsilon) / epsilonLimit - 1e-9);
	const left = Math.max(0, 100 - percentOf(epsilonAfter));
	const share = `${Math.max(1, percentOf(epsilonAfter - epsilonBefore))}% of the dataset's privacy budget`;
	const rest = `leaving ${left}% before other jobs.${uncovered}`;
	if (origin !== "measured") return `${share} (job epsilon ${epsilon}), ${rest}`;
	const whose = `These percentages apply to the records with the most budget spent, ${percentOf(epsilonBefore)}% so far. Costs are rounded up. The combined privacy cost is less than the sum of the separate costs, so repeating a training adds less than its first run did.`;
	if (limit !== undefined)
		return `${share}, ${rest} ${whose} The model's epsilon is ${epsilon}. It includes the measurement of the columns, which is already paid.`;
	return `${share}, ${rest} ${whose} This training's part of the model's epsilon is ${epsilon}. The total also includes the measurement of the columns, which is already paid.`;
}
