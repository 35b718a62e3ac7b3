/** The warnings and notes that go with a validation. */

import type { MeasuredComparison } from "#src/analysis/validation/measureRecords.ts";
import { MAY_HAVE_SEEN } from "#src/analysis/validation/scoreColumn.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { judged } from "#src/learning/measures/comparison.ts";
import { MIN_CLASS_UNITS } from "#src/learning/performance/paired/gains.ts";
import type { Comparison } from "../../api/jobs/performance.ts";
import type { Validation } from "../../api/jobs/validation.ts";
import type { TrainingOverlap } from "../../data/streaming/trainingOverlap.ts";
import type { ValidationResult, ValidationTask } from "../../data/streaming/validationTask.ts";
import { gapsWarning } from "../../models/inputGaps.ts";

/** Fewer events than this give imprecise estimates of calibration (Collins, Ogundimu and Altman 2016). */
const MIN_EVENTS = 100;
/** With fewer independent units than this, the large-sample intervals are too narrow. */
const MIN_UNITS = 50;

/** Replaces the verdict of a comparison. */
export const SAME_MODEL = "Both sides of this comparison are the same model.";

interface Described {
	readonly id: string;
	readonly model: ValidationTask["model"];
	readonly data: { readonly set: string; readonly description: DatasetSchema };
}

/** Returns the warning for a model that is compared with itself. */
export function describeSelfComparison(id: string): string {
	return `Model ${id} is being compared with itself, so the comparison cannot show a difference. If several jobs share a name, the name refers to the newest. Run \`althing job ls\`, and give the IDs of two different jobs.`;
}

/** @param validated undefined for a model that no job has made, whose training data the node cannot know */
export function describeValidation(
	result: ValidationResult,
	validated?: Described,
	other?: Described,
): Pick<Validation, "overlapsTraining" | "warnings" | "notes"> {
	const { overlap, performance } = result;
	const ofOther = other && describeModel({ ...result, ...result.other! }, other);
	const own = validated ? describeModel(result, validated) : { overlap: undefined, gaps: undefined };
	const aboutOther = (text: string | undefined) => text && `For the other model, ${other!.id}: ${text}`;
	const unreached = (performance.horizons ?? []).filter(({ eventFree }) => eventFree === 0);
	const byCode = {
		"evaluation.training_overlap": [own.overlap, aboutOther(ofOther?.overlap)],
		"evaluation.overlap_unknown": [
			validated !== undefined &&
				overlap === undefined &&
				`This node has no record of the training data (dataset ${validated.data.set}), so it cannot tell whether these rows were used in training.`,
			other !== undefined &&
				overlap !== undefined &&
				result.other?.overlap === undefined &&
				`This node has no record of the other model's training data (dataset ${other.data.set}), so it cannot tell whether these rows were used to train that model.`,
		],
		"evaluation.file_reading": result.warnings,
		"evaluation.rows_left_out": describeExclusions(result),
		"model.input_gaps": [own.gaps, ofOther?.gaps !== own.gaps && aboutOther(ofOther?.gaps)],
		"evaluation.horizon_unreached": unreached.map(
			({ time }) =>
				`No row was still under follow-up and event-free at time ${time}, so that horizon has no metrics. Choose earlier --horizons.`,
		),
	};

	const { ungrouped = 0 } = performance;
	const notes = [
		describePrecision(result),
		ungrouped > 0 && `Rows that are in no subgroup: ${ungrouped}. They count in the overall metrics.`,
		...result.notes,
	];
	const keepSentences = (all: readonly unknown[]) => all.filter((one) => typeof one === "string");
	return {
		...(overlap && { overlapsTraining: own.overlap !== undefined }),
		warnings: Object.entries(byCode).flatMap(([code, messages]) =>
			keepSentences(messages).map((message) => ({ code, message })),
		),
		notes: keepSentences(notes),
	};
}

/** Returns the warnings that each model of a comparison has for itself. */
function describeModel({ overlap, gaps, rows, excluded }: ValidationResult, { model, data }: Described) {
	const gapsText = gaps.length > 0 && "trained" in model ? gapsWarning(gaps, rows, data.description) : "";
	const scope = Object.values(excluded).some((count) => count > 0)
		? " These counts include the rows that are left out of the metrics."
		: "";
	return {
		overlap: overlap && describeOverlap(overlap, data.set),
		gaps: gapsText ? gapsText + scope : undefined,
	};
}

/** @param model the other model's ID, unless the comparison is with a column */
export function describeComparison(
	compared: MeasuredComparison,
	{ other, performance }: ValidationResult,
	model: string | undefined,
	column: string | undefined,
): Comparison {
	const { verdict, summary } = judged(compared.measures, {
		rival: model === undefined ? `the scores in column "${column}"` : `model ${model}`,
		counted: performance.persons === undefined ? "records" : "persons",
		isWhole: true,
	});
	return {
		against: model === undefined ? "column" : "model",
		name: model ?? column,
		...compared,
		verdict,
		summary,
		notes: [
			...other!.notes,
			...describeRareClasses(performance),
			...(model === undefined ? [MAY_HAVE_SEEN] : []),
		],
	};
}

function describeRareClasses({ classes = [] }: ValidationResult["performance"]): string[] {
	if (classes.every(({ events }) => events === 0 || events >= MIN_CLASS_UNITS)) return [];
	return [
		`The AUC comparison leaves out the classes with fewer than ${MIN_CLASS_UNITS} records, unless all classes are that rare.`,
	];
}

function describeOverlap({ isLarge, rows, persons }: TrainingOverlap, dataset: string): string | undefined {
	const shared = [rows > 0 && `about ${rows} of the rows`, persons > 0 && `about ${persons} of the persons`];
	const found = shared.filter(Boolean).join(" and ") || (isLarge && "many of the rows");
	if (!found) return undefined;
	const effect =
		rows === 0 && persons > 0
			? "may therefore be too optimistic for new persons"
			: "are therefore too optimistic for new records";
	return `The model's training data (dataset ${dataset}) has ${found}. The metrics ${effect}.`;
}

function describeExclusions({ rows, excluded, gaps }: ValidationResult): string[] {
	const columns = gaps.map(({ column }) => `"${column}"`).join(", ");
	const reasons = [
		[excluded.outsideCohort, "they are outside the cohort that the model was trained on"],
		[excluded.noPrediction, `the model cannot predict them${columns && ` (columns with gaps: ${columns})`}`],
		[excluded.noLabel, "they have no usable label"],
		[
			excluded.noComparison ?? 0,
			"the other model has no score for them, and both are measured on the same rows",
		],
	] as const;
	return reasons.flatMap(([count, reason]) =>
		count > 0 ? `${count} of ${rows} rows are left out, because ${reason}.` : [],
	);
}

function describePrecision({ predicts, performance }: ValidationResult): string | undefined {
	const { records, persons = records, events, classes = [] } = performance;
	const counts = classes.map((one) => one.events);
	if (events !== undefined) counts.push(events, ...(predicts.task === "survival" ? [] : [records - events]));
	const fewest = Math.min(...counts);
	if (fewest < MIN_EVENTS) {
		const counted =
			predicts.task === "survival" ? "The number of events" : "The number of rows in the rarest class";
		return `${counted} is ${fewest}. With fewer than ${MIN_EVENTS}, the estimates are imprecise and the intervals approximate.`;
	}
	if (persons >= MIN_UNITS) return undefined;
	return `With fewer than ${MIN_UNITS} independent records, the intervals are too narrow.`;
}
