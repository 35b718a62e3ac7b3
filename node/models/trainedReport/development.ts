/** How a trained model was developed, as far as its job tells. */
import { traitsOf } from "../../../src/catalog/techniques.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { CardReporting } from "../../../src/learning/formats/modelCard.ts";
import { usesAllRecords } from "../../../src/techniques/training/job/statisticsChoice.ts";
import type { ModelSpec } from "../jobModel.ts";

type Development = Omit<CardReporting, "evaluations" | "size">;

const SPLINES = [
	"The model is a penalized additive model, followed by gradient-boosted trees and a calibration.",
	"It has no settings to tune: the penalties were estimated from the marginal likelihood, and validation folds within the training set chose their overall strength, the number of trees and the scale of the scores.",
];

const ADDITIVE =
	"The model is additive, with a piecewise linear curve for each number and a weight for each category. It was fitted by differentially private gradient descent, whose step sizes followed from noised statistics of the training set, and was then calibrated on the same records.";

const TREES: Readonly<Record<string, string>> = {
	explainable_boosting:
		"The model is an explainable boosting machine, with a step function for each column and a table for each selected pair of columns.",
	boosted_trees: "The model is a sum of gradient-boosted trees, which were grown from histograms.",
};

export function describeDevelopment(spec: ModelSpec, participants: number): Development {
	const outcome = nameOutcome(spec.data.description);
	return {
		...(outcome !== undefined && { outcome }),
		method: [
			...describeMethod(spec),
			...describeRepeatedRows(spec),
			...(participants > 1 ? ["The organizations fitted it jointly, without pooling their records."] : []),
		],
		partition: describePartition(spec),
		hasPersons: spec.data.description.person !== undefined,
		settings: listSettings(spec),
		preparation: describePreparation(spec),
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
	if (model.kind in TREES) return [TREES[model.kind]!, `It was fitted from sums ${noise}.`];

	const isCalibrated = "calibration" in training && training.calibration;
	return [
		`The model is of the kind "${model.kind.replaceAll("_", " ")}", and was fitted by gradient descent ${noise}.`,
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
	const split = `For internal validation, each organization divided its records at random into a training set and a test set, which is a fifth by default.${persons}`;
	if (model.kind !== "boosted_splines") return `${split} The model was fitted to the training set.`;
	return `${split} The final model was fitted to all records. The test metrics therefore belong to a second model, which was fitted in the same way without the outcomes of the test set.`;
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
	return `The job's main settings, some of which are defaults that its method does not use, were: ${settings.join(", ")}. \`althing job show --json\` has the whole job.`;
}

function describePreparation({ model }: ModelSpec): string[] {
	if (model.kind === "trainer") return [];
	return [
		"Every organization read its records with the same schema, which fixes the type of each column.",
		`Where the schema allows a missing value, ${describeGaps(model)}.`,
		model.kind === "boosted_splines" || model.kind in TREES
			? "Missing values were not imputed, and the model does not use the schema's replacements for them."
			: "The schema has one fixed replacement for each such column, and no imputation model was used.",
		"Predictions treat missing values in the same way.",
	];
}

function describeGaps(model: ModelSpec["model"]): string {
	if (model.kind === "boosted_splines")
		return "it has an effect of its own if enough training records had one";
	if (model.kind in TREES) return "it has a bin of its own";
	if ("neutralGaps" in model && model.neutralGaps)
		return "it has an effect of its own if it was frequent enough to stand out from the noise, and otherwise its column's mean effect";
	return "the model gets a fixed placeholder and a flag";
}
