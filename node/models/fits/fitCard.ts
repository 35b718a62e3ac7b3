/** The model card of a study's fit. Its results are the report's own section, so it hides the same counts. */
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { distinctName } from "#src/audit/memberNames.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { derivationFacts } from "#src/data/derivation/derivationText.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { isRehearsalSchema, REHEARSAL_MODEL_WARNING } from "#src/data/rehearsalSchema.ts";
import { coverageSummary, coverageWarnings } from "#src/jobs/results/coverage.ts";
import { capitalized } from "#src/jobs/results/presentation.ts";
import { describeEarlierVersion } from "#src/jobs/stored/release.ts";
import {
	type CardReporting,
	type ModelCardFacts,
	withGeneralLimits,
} from "#src/learning/formats/modelCard.ts";
import type { ModelCost } from "#src/learning/formats/modelCostSchema.ts";
import { addSurvivalFacts } from "#src/learning/survival/survivalCard.ts";
import { unitOf } from "#src/privacy/budget/units.ts";
import { findColumn } from "#src/techniques/study/formula/columns.ts";
import type { FitModel } from "#src/techniques/study/models/fitModel.ts";
import type { FitOutputs } from "#src/techniques/study/models/outputs.ts";
import { selectionText } from "#src/techniques/study/presentation/flowSection.ts";
import { SOFTWARE } from "../../version.ts";
import type { ModelDescription } from "../report/description.ts";
import { createHeading, createWarning, type Part } from "../report/parts.ts";
import type { FoundFit } from "./studyFits.ts";

const NO_PREDICTION =
	"A row gets no prediction if a value that the formula needs is missing or is not among the fitted levels, or if a term cannot be computed.";
const APPARENT =
	"The study did not hold out the test sets. Its measures of fit, and the results of `althing model evaluate` on the same records, show apparent (in-sample) performance, which overstates the performance on new records.";
const CERTIFIED =
	"The federation does not sign these files. The participants certified the study's result, and each of them can compare the parameter hash with the one on its own model card.";

/** Returns the hex hash of the numbers that the model takes from the answer. It is the same at every participant. */
export function hashParameters({ result }: Pick<FoundFit, "result">): string {
	const coefficients = result.coefficients.map(({ term, estimate }) => [term, estimate]);
	const baseline = "baselineHazard" in result ? result.baselineHazard : null;
	return hashJson("althing/fit-parameters/1", [coefficients, baseline]);
}

function hashJson(label: string, value: unknown): string {
	return toHex(hashFields(label, encodeCanonical(JSON.stringify(value))));
}

/** All analyses of a study share one budget, so a fit has the epsilon of the whole study. */
export function computeFitCost({ job, detail }: FoundFit): ModelCost {
	const { promise } = traitsOf(job);
	if (promise === undefined)
		return {
			status: "not_private",
			parts: [{ kind: "training", id: detail.id, gap: "no_noise" }],
			notProtected: ["anything that the model learned from the records"],
		};

	const { epsilon, delta } = promise;
	return {
		status: "known",
		epsilon,
		delta,
		counted: { epsilon, delta, method: "sum" },
		parts: [{ kind: "training", id: detail.id, epsilon, delta }],
		notProtected: [
			"the dataset's schema, which the study treats as public (if it was measured with noise, that cost is not included)",
			"each organization's declared size",
		],
	};
}

/** @param files the hex SHA-256 of each exported file, by name */
export function describeFittedModel(
	fit: FoundFit,
	model: FitModel,
	outputs: FitOutputs,
	{ files, reporting }: Pick<ModelCardFacts, "files" | "reporting">,
): ModelDescription {
	const { result, index } = fit;
	const task = findTask(model, outputs);
	const described = {
		kind: result.kind,
		analysis: index + 1,
		formula: result.formula,
		link: model.outcome.link,
		outputs: outputs.names,
		coefficients: result.coefficients.map(({ term, estimate, lower, upper }) => ({
			term,
			estimate,
			lower,
			upper,
		})),
		...("baselineHazard" in result && { baselineHazard: result.baselineHazard }),
	};
	const facts = { ...listFacts(fit, model, outputs), task, files, reporting };
	const card = {
		...withGeneralLimits(outputs.risks ? addSurvivalFacts(facts, outputs.risks) : facts),
		model: { ...described, task: task === "survival" ? ("regression" as const) : task },
		parameterCount: result.coefficients.length,
		hashes: {
			model: hashJson(
				"althing/fit-structure/1",
				model.design.terms.map(({ name, expression }) => [name, expression]),
			),
			parameters: hashParameters(fit),
		},
	};
	return { card, structure: ["Formula", result.formula], fitted: writeResults(fit) };
}

function findTask({ outcome }: FitModel, { classes }: FitOutputs) {
	if (outcome.link === "hazard") return "survival" as const;
	return classes === undefined ? ("regression" as const) : ("binary" as const);
}

function listFacts(fit: FoundFit, model: FitModel, outputs: FitOutputs): Omit<ModelCardFacts, "files"> {
	const { job, detail, index, federation } = fit;
	const { coverage, disclosure, earlierVersion } = detail;
	const organizations = Number(detail.answer!.organizations);
	const { design, schema } = model;
	const selection = selectionText(job.analyses[index]!);
	return {
		job: { name: `${job.name}, analysis ${job.analyses[index]!.name ?? index + 1}`, id: detail.id },
		federation: { name: federation, members: organizations },
		rounds: { completed: detail.round, planned: detail.round },
		data: {
			description: `${job.description ?? `Dataset "${job.data.set}"`}, with schema "${schema.name}". The records stayed with the ${organizations} participants.`,
			// A card leaves the federation with its model, so it does not say why a member did not take part.
			coverage: coverage
				? [
						coverageSummary(coverage),
						...coverageWarnings(coverage, false).map(({ message }) => `Warning: ${message}`),
					]
				: [],
			derivation: [
				...derivationFacts(job.data.description)
					.filter(({ label }) => label !== "label" && label !== "features")
					.map(({ label, value }) => `${capitalized(label)}: ${value}`),
				...(selection === undefined ? [] : [`The analysis used only ${selection}`]),
			],
			features: describeColumns(model),
			label: outputs.risks
				? design.response.name
				: `${design.response.name}; one output: ${outputs.names[0]}`,
		},
		privacy: describePrivacy(fit),
		cost: computeFitCost(fit),
		...(disclosure && { disclosure }),
		backend: "built in",
		writtenBy: SOFTWARE,
		metrics: {},
		metricNotes: [APPARENT],
		versionWarning: describeEarlierVersion(earlierVersion),
		limits: [
			...(isRehearsalSchema(job.data.description) ? [REHEARSAL_MODEL_WARNING] : []),
			...(job.privacy.mechanism === "none"
				? []
				: [
						"Epsilon applies to the whole study, and covers all of its analyses together. Other releases from the same records increase the total privacy loss.",
					]),
			CERTIFIED,
		],
	};
}

function describePrivacy({ job }: FoundFit): ModelCardFacts["privacy"] {
	const { promise } = traitsOf(job);
	if (promise === undefined) return [];
	const { unit, sitesPerPerson } = unitOf(promise);
	return [
		{
			subject: `records of "${job.data.set}" at each participant`,
			unit:
				unit === "person"
					? `all rows of one person added or removed, at up to ${sitesPerPerson} of the participants`
					: "one record added or removed",
			epsilon: promise.epsilon,
			delta: promise.delta,
			accountant: "the composition of the study's Gaussian sums",
		},
	];
}

function describeColumns({ schema, setting }: FitModel): string[] {
	return columnsOf(schema.features).map((column) => {
		const { name } = column;
		if (column.kind === "category") return `${name}: one of ${column.values.join(", ")}`;
		if (!("bounds" in column)) return `${name}: yes or no`;

		const what = column.kind === "number" ? `a number${column.unit ? ` (${column.unit})` : ""}` : "a date";
		const isClamped = !("isUnclamped" in findColumn(setting, name)!);
		return `${name}: ${what}, ${isClamped ? `clamped to [${column.bounds.join(", ")}]` : "used as recorded"}`;
	});
}

/** Collects what the card and the report say about the fit's development and its validations. */
export function buildFitReporting(
	fit: FoundFit,
	model: FitModel,
	outputs: FitOutputs,
	validations: Pick<CardReporting, "evaluations" | "omitted">,
): CardReporting {
	const { design, notes, isForOrganization } = model;
	const { methods = [], sections = [] } = fit.detail.presentation?.result ?? {};
	const organization = distinctName(fit.detail.participants, fit.organization);
	const output = [
		describeOutput(model, outputs),
		...notes,
		...(isForOrganization
			? [
					`The formula contains site(), so this model makes predictions for the records of ${organization}. The model that each organization exports includes that organization's own site effect.`,
				]
			: []),
		...(design.offset ? [`Each row's offset, ${design.offset.name}, is part of its prediction.`] : []),
		...describeEmptyStrata(model),
	];
	return {
		outcome: design.response.name,
		preparation: [
			"Every organization read its records with the same schema, which fixes the type of each column.",
			fit.result.imputation
				? "The fit pools the results of multiple imputation, but missing values are not imputed at prediction time."
				: "No values were imputed. Records with a missing value in a column that the formula needs were excluded.",
			NO_PREDICTION,
		],
		size:
			sections[fit.index] &&
			"Althing did not calculate a required sample size. The Results section gives the number of records used in the fit.",
		method: [
			`The analyst specified the formula ${fit.result.formula}. Althing performed no variable selection.`,
			// The study's first paragraph is about all of its analyses.
			...methods.slice(fit.index + 1, fit.index + 2),
		],
		partition: "No records were set aside for testing, so there is no internal validation.",
		output: output.join(" "),
		...validations,
	};
}

function describeOutput({ outcome, design }: FitModel, { names, risks, classes }: FitOutputs): string {
	if (risks !== undefined) return `The model predicts the ${names.join(", the ")}.`;
	if (outcome.link === "hazard") return describeRelativeHazard(outcome.remedy);
	if (classes !== undefined)
		return `The model predicts the probability that ${design.response.name} is ${classes[1]}.`;
	return `The model predicts the mean of ${design.response.name}, on the scale used in the formula.`;
}

export function describeRelativeHazard(remedy: string): string {
	return `The model predicts relative hazards, not absolute risks. Each prediction compares a row with a reference row in the same stratum for which every term is 0. ${remedy}`;
}

function describeEmptyStrata({ outcome }: FitModel): string[] {
	const strata = outcome.link === "hazard" ? (outcome.baseline?.strata ?? []) : [];
	const empty = strata.flatMap(({ stratum, times }) => (times.length === 0 ? (stratum ?? []) : []));
	return empty.length === 0
		? []
		: [
				`These strata have too few events for a baseline hazard, so their rows get no prediction: ${empty.join("; ")}.`,
			];
}

function writeResults({ detail, index }: FoundFit): Part[] {
	const { sections = [] } = detail.presentation?.result ?? {};
	const section = sections[index];
	if (section === undefined) return [];
	return [
		createHeading(section.title),
		...(sections.length > 1
			? [
					`This section is from the report of a study with ${sections.length} analyses. Where it refers to another analysis, for example for the cohort flow (how many records were excluded, and why), run \`althing job show ${detail.id.slice(0, 12)}\` to see that analysis.`,
				]
			: []),
		...section.summary,
		...section.warnings.map(({ message }) => createWarning(message)),
		...section.tables.map((table) => ({ kind: "results" as const, ...table })),
		...section.notes,
	];
}
