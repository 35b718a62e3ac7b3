/** How a trained model was developed, as far as its job tells. */

import { traitsOf } from "#src/catalog/techniques.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { hasNeutralGaps } from "#src/jobs/stored/trainings.ts";
import type { CardReporting } from "#src/learning/formats/modelCard.ts";
import { usesAllRecords } from "#src/techniques/training/job/statisticsChoice.ts";
import type { ModelSpec } from "../jobModel.ts";

type Development = Omit<CardReporting, "evaluations" | "size">;

const SPLINES = [
	"The model is a penalized additive model, followed by gradient-boosted trees and a calibration step.",
	"It has no hyperparameters to tune. The penalties were estimated from the marginal likelihood. Their overall strength, the number of trees and the scale of the scores were chosen using validation folds within the training set.",
];

const ADDITIVE =
	"The model is additive, with a piecewise linear curve for each numeric column and a weight for each category. It was fitted by differentially private gradient descent, with step sizes derived from noisy statistics of the training set, and was then calibrated on the same records.";

const TREES: Readonly<Record<string, string>> = {
	explainable_boosting:
		"The model is an explainable boosting machine, with a step function for each column and a table for each selected pair of columns.",
	boosted_trees: "The model is a sum of gradient-boosted trees, which were grown from histograms.",
};

/** @param earlierVersion the release that trained the model, if it is an earlier one */
export function describeDevelopment(
	spec: ModelSpec,
	participants: number,
	earlierVersion?: string,
): Development {
	const outcome = nameOutcome(spec.data.description);
	return {
		...(outcome !== undefined && { outcome }),
		method: [
			...describeMethod(spec),
			...describeRepeatedRows(spec),
			...(participants > 1
				? ["The organizations fitted the model jointly, without pooling their records."]
				: []),
		],
		partition: describePartition(spec),
		hasPersons: spec.data.description.person !== undefined,
		settings: listSettings(spec),
		preparation: describePreparation(spec, earlierVersion),
	};
}

function nameOutcome({ label }: DatasetSchema): string | undefined {
	if (label.kind === "none") return undefined;
	return label.kind === "survival" ? `the time until ${label.event}` : `"${label.column}"`;
}

function describeMethod({ model, training, privacy, data }: ModelSpec): string[] {
	if (model.kind === "boosted_splines") return SPLINES;
	if (model.kind === "trainer") return ["The organizations' own code defined and trained the model."];
	if (model.kind === "additive") {
		const hasPairs = data.description.label.kind !== "survival";
		return [ADDITIVE, ...(hasPairs ? ["Interactions were kept only if they stood out from the noise."] : [])];
	}
	const noise = privacy.mechanism === "none" ? "without noise" : "with noise for differential privacy";
	if (model.kind in TREES) return [TREES[model.kind]!, `It was fitted from aggregated sums, ${noise}.`];

	const isCalibrated = "calibration" in training && training.calibration;
	return [
		`The model type is "${model.kind.replaceAll("_", " ")}". It was fitted by gradient descent ${noise}.`,
		...(isCalibrated ? ["The last rounds calibrated its probabilities on the training set."] : []),
	];
}

function describeRepeatedRows(spec: ModelSpec): string[] {
	if (spec.data.description.person === undefined || spec.model.kind === "trainer") return [];
	if (traitsOf(spec).promise?.person !== undefined)
		return ["The fit limited each person's contribution, however many rows they had."];
	return [
		"The fit treated a person's rows as independent and did not weight them by their number, so a person with more rows has more influence.",
	];
}

function describePartition({ model, training, data }: ModelSpec): string {
	if ("records" in training && usesAllRecords({ training }))
		return "All records were used for training, so there is no internal validation.";
	if (model.kind === "trainer")
		return "Test metrics refer to the records that each organization or its trainer set aside.";
	const persons = data.description.person === undefined ? "" : " All rows of a person are in the same set.";
	const split = `For internal validation, each organization divided its records at random into a training set and a test set. By default, the test set contains 20% of the records.${persons}`;
	if (model.kind !== "boosted_splines") return `${split} The model was fitted to the training set.`;
	return `${split} The final model was fitted to all records. The test metrics therefore refer to a second model, which was fitted in the same way without the outcomes of the test set.`;
}

/** Lists the job's keys that have a single value, as a job file writes them. */
function listSettings({ model, training, privacy }: ModelSpec): string | undefined {
	if (model.kind === "boosted_splines") return undefined;
	// The default model takes no settings of the optimizer.
	const sections = {
		model,
		training: model.kind === "additive" ? { rounds: training.rounds } : training,
		privacy,
	};
	const settings = Object.entries(sections).flatMap(([section, keys]) =>
		Object.entries(keys).flatMap(([key, value]) => {
			if (typeof value === "object" || value === undefined) return [];
			const shown =
				typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(4)) : value;
			return [`${section}.${key} ${shown}`];
		}),
	);
	return `The job's main settings were: ${settings.join(", ")}. Some of these are defaults that the training method does not use. Run \`althing job show --json\` to see the full job definition.`;
}

function describePreparation(spec: ModelSpec, earlierVersion: string | undefined): string[] {
	const { model } = spec;
	if (model.kind === "trainer") return [];
	return [
		"Every organization read its records with the same schema, which fixes the type of each column.",
		`Where the schema allows a missing value, ${describeGaps(spec, earlierVersion)}.`,
		model.kind === "boosted_splines" || model.kind in TREES
			? "Missing values were not imputed, and the model does not use the schema's replacement values."
			: "The schema defines one fixed replacement value for each such column, and no imputation model was used.",
		"Predictions treat missing values in the same way.",
	];
}

function describeGaps(spec: ModelSpec, earlierVersion: string | undefined): string {
	const { model } = spec;
	if (model.kind === "boosted_splines")
		return "missing values have their own effect if they occurred in enough training records";
	if (model.kind in TREES) return "missing values have a separate bin";
	if (hasNeutralGaps(spec, earlierVersion))
		return "missing values have their own effect if they were frequent enough to stand out from the noise, and otherwise get the column's mean effect";
	return "the model receives a fixed placeholder and a missing-value indicator in its place";
}
