/**
 * The model card of an exported model (Mitchell et al. 2019, arXiv:1810.03993), as facts and JSON. It
 * states what was trained, by whom, on what data, at what privacy cost, and what the guarantee does not
 * cover.
 */

import { toHex } from "#crypto/encoding/cbor.ts";
import type { StatedDisclosure } from "../../audit/statedDisclosure.ts";
import type { Figure } from "../../charts/figure.ts";
import type { SchemaSources } from "../../data/fieldSources.ts";
import type { ResultsTable } from "../../documents/blocks.ts";
import { UNPRINTABLE } from "../../shell.ts";
import { modelHash, parameterCount, parametersHash, type Task } from "../model.ts";
import type { ModelCost } from "./modelCostSchema.ts";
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

/** The metrics in words, each beside its baseline. */
export interface CardQuality {
	readonly rows: readonly {
		readonly measure: string;
		readonly model: string;
		readonly baseline: string | undefined;
	}[];
	readonly warnings: readonly string[];
}

/** One measurement of the model's performance, ready to be shown. */
export interface CardEvaluation {
	/** On the test set, with each site left out, across the federation, or on this organization's own records. */
	readonly kind: "test" | "leftOut" | "federation" | "own";
	/** Whether a validation reused the dataset of the training, so that it says nothing about other centers or periods. */
	readonly isInternal?: boolean | undefined;
	/** Whether this node knows that records or persons were in the training data. A card never has it. */
	readonly overlapsTraining?: boolean | undefined;
	/** The ID of the study, for a federated validation. */
	readonly job?: string;
	readonly title: string;
	/** A phrase such as "on the test set", which ends the titles of its tables and figures. */
	readonly caption: string;
	/** The privacy guarantee of a federated validation, as a sentence. */
	readonly protection?: string;
	/** Whether its figures have noise. Absent if it has none, or only the metrics of a training's last round. */
	readonly hasNoise?: boolean;
	/** The result of a comparison with another model, as a sentence. */
	readonly verdict?: string | undefined;
	/** Its discrimination and calibration in one phrase. Absent if it has no figures. */
	readonly headline?: string | undefined;
	/** Sentences that say which model was measured on which records. */
	readonly summary: readonly string[];
	readonly warnings: readonly string[];
	readonly tables: readonly Omit<ResultsTable, "kind">[];
	readonly notes: readonly string[];
	readonly figures: readonly Figure[];
	readonly hasSubgroups?: boolean;
	/** Whether it has the spread between sites. */
	readonly hasSites?: boolean;
}

/** The sentences and results that TRIPOD+AI asks for beyond the other facts. */
export interface CardReporting {
	/** What is predicted, as a noun phrase. */
	readonly outcome?: string | undefined;
	readonly preparation: readonly string[];
	readonly size?: string | undefined;
	readonly method: readonly string[];
	/** How the records were divided between fitting and testing. */
	readonly partition: string;
	/** Whether a person can have several rows. */
	readonly hasPersons?: boolean;
	readonly settings?: string | undefined;
	/** Present if the task alone does not say what the model outputs. */
	readonly output?: string | undefined;
	readonly evaluations: readonly CardEvaluation[];
	/** Says which evaluations were left out, and why. */
	readonly omitted?: string | undefined;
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
	/** Present if it did. */
	readonly versionWarning?: string | undefined;
	readonly metrics: Readonly<Record<string, number>>;
	/** The 95 % intervals of the metrics, by the same names. The notes say what they cover. */
	readonly intervals?: Readonly<Record<string, readonly [low: number, high: number]>>;
	/** Notes on the test data and reliability of the metrics, one sentence each. */
	readonly metricNotes?: readonly string[];
	/** Present if the final evaluation has full metrics. */
	readonly quality?: CardQuality;
	/** Markdown lines on what the model depends on. They are not part of the JSON. */
	readonly explanation?: readonly string[];
	/** It is not part of the JSON. */
	readonly reporting?: CardReporting | undefined;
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
	"No epsilon can be stated for this model as a whole: the privacy cost of at least one component is not accounted for, and the model may reveal the records from which that component was computed. The limitations below apply to the components that are accounted for.";

const NOT_PRIVATE = [
	"This model was trained without differential privacy: it may reveal records it was trained on.",
];

export const PRIVATE_LIMITS = [
	"The privacy guarantee limits what the released models reveal about one privacy unit (such as a record or a person) of the protected data. It does not hide facts that hold for the whole population.",
	"The guarantee assumes that each organization ran the agreed software on its own data. The other organizations cannot verify its clipping and sampling.",
];

/** The card as indented JSON. */
export function modelCardJson({ explanation: _, reporting: __, ...card }: ModelCard<object>): string {
	return `${JSON.stringify(card, null, "\t")}\n`;
}

/** Lines of a table, its cells escaped. */
export function markdownTable(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
	const line = (cells: readonly string[]) => `| ${cells.map(escapeMarkdown).join(" | ")} |`;
	return [line(head), `|${head.map(() => "---|").join("")}`, ...rows.map(line)];
}

/** Escapes untrusted text to a single line without markup, or characters that would control a terminal. */
export function escapeMarkdown(text: string): string {
	return text
		.replace(/[\r\n]+/g, " ")
		.replace(UNPRINTABLE, " ")
		.replace(/[\\`*_{}[\]<>|#!]/g, "\\$&");
}
