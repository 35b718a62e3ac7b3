/** What the card of boosted splines says about the model, its inputs and its limits. */

import { dateText, numberText } from "#src/charts/scales.ts";
import { counted } from "#src/compliance/sentences.ts";
import { bucketOfUnlisted } from "#src/data/features/buckets.ts";
import { type CategoryName, nameBuckets } from "#src/data/features/codeNames.ts";
import { columnsOf, type FeatureColumn, isDated, mayBeMissing } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ModelCardFacts } from "#src/learning/formats/modelCard.ts";
import { addSurvivalFacts } from "#src/learning/survival/survivalCard.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { isIdleTable } from "#src/techniques/boostedSplines/explanation/parts.ts";
import { findSurvivalForm, listHashedInputs } from "#src/techniques/boostedSplines/formats/onnx.ts";
import type { BoostedSplinesModel } from "#src/techniques/boostedSplines/model/model.ts";
import { leavesOf } from "#src/techniques/trees/model/treeModel.ts";

const FOR_RECIPIENTS = [
	"Anyone who has the model's files can read the values stored in them, which were computed from the records without noise. These include quantiles of the numeric columns, the frequent categories, the proportion of records in each of those categories, and the outcomes of small groups of records.",
	"Someone who knows a person's values may be able to tell whether that person was among the records, or to learn more about their outcome. Do not treat the files as anonymous, and share them only with those who may see detailed statistics of these records.",
];
const EXTRAPOLATION =
	"The model does not extrapolate. Far below or above the range of the training records, a column's effect stays constant.";
const CORRELATION =
	"The effects of strongly correlated columns can offset each other, so read them together. Importances treat the columns as independent.";
const VALIDATION =
	"The metrics apply to records that are similar to those of the participating organizations. Validate the model on your own records before you use it elsewhere.";

/** Returns the value of the card's row on the model's size. */
export function describeStructure({ curves, tables, trees }: BoostedSplinesModel): string {
	const leaves = sumOf(trees.map((tree) => leavesOf(tree).length));
	const ofTrees = trees.length === 0 ? "no trees" : `${counted(trees.length, "tree")} with ${leaves} leaves`;
	return `${counted(curves.length, "curve")}, ${counted(tables.length, "table")} and ${ofTrees}`;
}

/** Returns sentences on how the model computes a prediction. */
export function describeComputation(model: BoostedSplinesModel): string[] {
	const trees =
		model.trees.length === 0
			? "Decision trees did not improve the model on validation records, so it contains no trees."
			: "Small decision trees capture what the curves and tables miss, such as interactions between columns.";
	return [
		"A record's score is a sum of effects, given by a curve for each numeric, date or yes-or-no column and by a lookup table for each categorical column. A numeric or date column can have tables as well, for example for its frequent values.",
		trees,
		describeLink(model),
	];
}

function describeLink({ task, logLink }: BoostedSplinesModel): string {
	if (logLink !== undefined)
		return "The prediction is the exponential of the score, so the effects multiply.";
	return {
		binary: "The score is the log-odds of the predicted probability.",
		multiclass: "Each class has its own score, and the softmax of the scores gives the probabilities.",
		regression: "The score is the prediction.",
		survival:
			"The score is a log hazard ratio, and a baseline hazard turns it into the risk at each horizon.",
	}[task];
}

/**
 * Replaces the facts that the job alone does not settle. This model reads raw values, and ignores the schema's bounds.
 * @param horizons of an export, if they are not the model's own
 */
export function restateFacts(
	facts: ModelCardFacts,
	model: BoostedSplinesModel,
	schema: DatasetSchema,
	horizons: readonly number[] | undefined,
	names: readonly CategoryName[] = [],
): ModelCardFacts {
	const form = findSurvivalForm(model, schema);
	const hashed = listHashedInputs(model, schema);
	const { label } = schema;
	const restated = {
		...facts,
		// The job ends when the model stops improving, so its limit on rounds is not a plan.
		rounds: { completed: facts.rounds.completed, planned: facts.rounds.completed },
		backend: "built in",
		data: {
			...facts.data,
			features: describeFeatures(model, schema, names),
			...(label.kind === "number" && {
				label: `${label.column}, a number; the output is in the same unit as the label`,
			}),
		},
		limits: [
			...FOR_RECIPIENTS,
			...facts.limits,
			EXTRAPOLATION,
			...describeCoarseBaseline(model),
			VALIDATION,
			CORRELATION,
			...(hashed.length === 0
				? []
				: [
						`The ONNX file hashes the text values of ${hashed.join(", ")}, for which it needs ONNX Runtime's operators Tokenizer and MurmurHash3 (com.microsoft).`,
					]),
		],
	};
	return form === undefined ? restated : addSurvivalFacts(restated, { form, horizons });
}

/** With fewer intervals, the last one can spread a sixth of the events over a time in which there were none. */
const AMPLE_INTERVALS = 7;

function describeCoarseBaseline({ baseline }: BoostedSplinesModel): string[] {
	if (baseline === undefined || baseline.times.length >= AMPLE_INTERVALS) return [];
	const times = baseline.times.map((time) => numberText(time, 4)).join(", ");
	return [
		`The records had few events or few distinct times, so the baseline hazard was estimated only at these times: ${times}. Risks at other horizons are interpolated, and can be far too low if the events occurred early.`,
	];
}

function describeFeatures(
	model: BoostedSplinesModel,
	{ features }: DatasetSchema,
	names: readonly CategoryName[],
): string[] {
	const read = new Set([...model.curves, ...model.tables, ...model.inputs].map(({ column }) => column));
	return columnsOf(features).map((column, place) => {
		const unit = column.kind === "number" && column.unit !== undefined ? ` (${column.unit})` : "";
		const gaps = column.kind === "category" || mayBeMissing(column) ? "" : "; it must not be missing";
		const use = read.has(place)
			? describeValues(model, column, place, names)
			: "not used by the model, but still one of its inputs";
		return `${column.name}${unit}: ${use}${gaps}`;
	});
}

function describeValues(
	model: BoostedSplinesModel,
	column: FeatureColumn,
	place: number,
	names: readonly CategoryName[],
): string {
	if (column.kind === "yes-no") return "yes or no";
	const tables = model.tables.filter((table) => table.column === place);
	if (column.kind === "category") {
		const texts = nameBuckets(column.name, names);
		const buckets = tables.flatMap(({ keys }) => keys.flatMap((key) => bucketOfUnlisted(key) ?? []));
		const named = buckets.flatMap((bucket) => texts.get(bucket) ?? []).sort();
		const listed = [...column.values, ...named].map((value) => (value.includes(",") ? `"${value}"` : value));
		const unnamed = buckets.length - named.length;
		const known = listed.length === 0 ? "any code" : `one of ${listed.join(", ")}, or another value`;
		const codes = unnamed === 0 ? "" : `; ${counted(unnamed, "unnamed value")} identified by hash`;
		return `${known}${codes}; rare and unknown values share one effect`;
	}

	const { range, knots } = model.curves.find((curve) => curve.column === place) ?? {};
	if (column.kind === "number" && knots?.join() === "0,1") return "an indicator, 0 or 1";
	const [low, high] = (range ?? []).map((code) =>
		isDated(column) ? dateText(Math.floor(code)) : numberText(code, 4),
	);
	const parts = tables
		.filter((table) => !isIdleTable(model, table))
		.map(({ reads }) => (reads === "bucket" ? "frequent values" : reads));
	return [
		`a ${column.kind}${range === undefined ? "" : `, between ${low} and ${high} in training except for its most extreme values`}`,
		...(parts.length === 0 ? [] : [`with additional effects for its ${parts.join(", ")}`]),
	].join(", ");
}
