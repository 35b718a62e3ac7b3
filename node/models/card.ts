/** The facts on a model's card: where it comes from, what it cost in privacy, what that does not cover. */

import { stateDisclosure } from "../../src/catalog/disclosureText.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { outputNames } from "../../src/learning/formats/describedRecords.ts";
import type { ModelCardFacts } from "../../src/learning/formats/modelCard.ts";
import type { Model } from "../../src/learning/model.ts";
import { informative } from "../../src/techniques/training/evaluation/metricText.ts";
import { modelOf } from "../../src/techniques/training/plan/plan.ts";
import { tableOf } from "../../src/techniques/trees/job/table.ts";
import { isTreeJob } from "../../src/techniques/trees/job/treeJob.ts";
import { cardMetrics, metricNotes } from "./cardMetrics.ts";
import type { ModelSpec } from "./jobModel.ts";
import type { LoadedModel } from "./recordedModels.ts";
import { factsOf, type ModelFacts, shownMetrics } from "./records.ts";

/** Of a card that goes with no files. */
export function cardFacts({ job, spec, record }: LoadedModel): ModelCardFacts {
	const facts = factsOf(record);
	const { description } = spec.data;
	const shown = informative(shownMetrics(facts));
	const isAlone = facts.participants === 1;
	return {
		job: { name: job.name, id: job.jobId },
		federation: { name: job.federation, members: facts.participants },
		rounds: { completed: record.round, planned: spec.training.rounds },
		data: {
			description: `${spec.description ?? `Data set "${spec.data.set}"`}, described as "${description.name}"; the records stayed ${isAlone ? "where they are" : `with the ${facts.participants} sites`}.`,
			features: featureLines(description, isTreeJob(spec)),
			label: labelLine(description, isTreeJob(spec) ? tableOf(spec) : modelOf(spec)),
		},
		privacy: privacyOf(spec, facts),
		// A model keeps the federated form of its job, also where one organization trained alone.
		disclosure: stateDisclosure(isAlone ? { ...spec, technique: "differential_privacy" } : spec, {
			nameOf: (peer) => peer,
		}),
		backend: job.backend,
		...cardMetrics(spec, shown),
		metricNotes: metricNotes(spec, shown, record.round),
		limits: [...mechanismLimits(spec, isAlone), ...startLimits(spec), ...trainerLimits(spec)],
		files: {},
	};
}

function privacyOf(spec: ModelSpec, { epsilonSpent, delta }: ModelFacts): ModelCardFacts["privacy"] {
	const { privacy, data } = spec;
	if (privacy.mechanism === "none") return [];
	return [
		{
			subject: `records of "${data.set}" at the organization that wrote this card`,
			unit:
				privacy.unit === "client"
					? "all records of one organization, or none"
					: "one record added or removed",
			// A job that spent nothing yet still has the bound that it was planned with.
			epsilon: epsilonSpent ?? privacy.epsilon,
			delta: delta ?? privacy.delta,
			accountant: `${
				"noiseSchedule" in privacy && privacy.noiseSchedule === "adaptive"
					? "the Renyi filter for noise chosen from earlier releases"
					: "the tightest of privacy-loss distribution and Renyi divergence"
			}; integer noise charged as the Gaussian it is a post-processing of`,
		},
	];
}

function mechanismLimits(spec: ModelSpec, isAlone: boolean): string[] {
	const { privacy } = spec;
	if (privacy.mechanism === "none") {
		if (traitsOf(spec).showsContributions)
			return ["Other participants saw each organization's update individually and without noise."];
		return [
			"Secure aggregation hid each site's update from everybody else, but the sums of every round carry no noise: all other sites together, or a sum over few sites, can tell much about one site.",
		];
	}
	const noise =
		privacy.mechanism === "distributed_gaussian"
			? "Sites add the noise in shares: the stated epsilon holds while no more sites leave out their noise, or pool what they know, than the federation's charter assumes to be corrupt."
			: "Each site adds all the noise for its own records itself: the stated epsilon does not depend on what other sites do, only on this site's own software.";
	const unit =
		privacy.unit === "client"
			? "The unit is one organization's whole data set; that it took part, and when, is not hidden."
			: "The unit is one record of one site: a person with several records has the loss of them all, and what a site's data set says as a whole (its size, its mix of labels) is not hidden.";
	return [
		...(isAlone ? [] : [noise]),
		unit,
		"Epsilon counts this job alone; other jobs on the same records add to it, as the organization's budget ledger does.",
		"How long training takes, who took part and when are not covered.",
	];
}

function startLimits({ model }: ModelSpec): string[] {
	if (!("start" in model) || model.start === undefined) return [];
	return [
		`Training went on from another model (parameters ${model.start}): what that one had learnt, and from whose records, is not counted here.`,
	];
}

function trainerLimits({ model, privacy }: ModelSpec): string[] {
	if (model.kind !== "trainer") return [];
	if (privacy.mechanism === "none" || privacy.unit === "client")
		return [`Each organization's own process trained, of the code ${model.code}.`];
	return [
		`Gradients were computed by each organization's own process, of the code ${model.code}. Epsilon holds if that code clips each record's gradient by itself: every organization's node tries this with some of its records before its first private round, and takes no part with code that fails.`,
	];
}

/** @param isBinned whether the model takes bins of values, not scaled ones */
function featureLines({ features }: DatasetSchema, isBinned: boolean): string[] {
	const range = { unit: ", scaled to [0, 1]", symmetric: ", scaled to [-1, 1]", none: "" }[features.scale];
	const clamped = (least: number | string, largest: number | string) =>
		`clamped to [${least}, ${largest}]${isBinned ? ", in bins" : range}`;
	if ("count" in features && typeof features.bounds[0] === "number") {
		const [least, largest] = features.bounds as [number, number];
		return [`${features.count} numbers, each ${clamped(least, largest)}`];
	}
	return columnsOf(features).map((column) => {
		const inputs =
			column.kind === "category"
				? `one of ${column.values.join(", ")}, or another value`
				: column.kind === "yes-no"
					? "yes or no"
					: `${column.kind === "date" ? "a date " : ""}${clamped(column.bounds[0], column.bounds[1])}`;
		const unit =
			column.kind === "number" && column.unit !== undefined && !column.name.includes(column.unit)
				? ` (${column.unit})`
				: "";
		const missing =
			column.kind === "category" || column.missing === undefined
				? ""
				: isBinned
					? "; missing values have a bin of their own"
					: `; ${column.missing} stands for a missing value, with an input that tells so`;
		return `${column.name}${unit}${column.kind === "number" ? "" : ":"} ${inputs}${missing}`;
	});
}

/** As the exported files have it, output by output. */
function labelLine({ label }: DatasetSchema, model: Pick<Model, "task">): string {
	if (label.kind === "none") return "none";
	const outputs = outputNames(model, { label });
	if (label.kind === "class") {
		const given = outputs.length === 1 ? `one output: ${outputs[0]}` : `outputs: ${outputs.join(", ")}`;
		return `${label.column}, one of ${label.classes.join(", ")}; ${given}`;
	}
	const [least, largest] = label.bounds;
	return `${label.column}, a number clamped to [${least}, ${largest}] in training; the output is in its own unit`;
}
