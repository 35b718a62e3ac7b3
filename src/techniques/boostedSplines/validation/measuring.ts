/** Measurements of a job's models, as generators that yield a sum and receive its totals. */
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ScoredRows } from "#src/learning/performance/localRows.ts";
import { measurePooled } from "#src/learning/performance/pooled/index.ts";
import type { PooledQuestion, PooledSettings } from "#src/learning/performance/pooled/settings.ts";
import { buildSurvivalForm, chooseHorizons } from "#src/learning/survival/survivalForm.ts";
import type { FitSum } from "../fit/contract.ts";
import { decodeModel } from "../model/encoding.ts";
import type { SplineAnswer } from "./answer.ts";
import type { OwnSite } from "./ownSite.ts";

type Label = DatasetSchema["label"];

/** The public facts of a job that its measurements depend on. */
export interface TestSetting {
	readonly label: Label;
	readonly hasPersons: boolean;
	readonly smallestCell: number;
	readonly participants: number;
	/** The peer ids of all participants if they are left out in turn, and otherwise none. */
	readonly sites: readonly string[];
}

export interface OwnSum extends FitSum {
	/** Returns one participant's values. */
	compute(own: OwnSite): Float64Array;
}

export type Measuring<Result> = Generator<OwnSum, Result, Float64Array>;

/** @param horizons of a survival model */
export function buildQuestion(label: Label, horizons: readonly number[]): PooledQuestion {
	if (label.kind === "survival") return { task: "survival", horizons };
	if (label.kind !== "class") return { task: "regression" };
	return { task: "classification", outputs: label.classes.length === 2 ? 1 : label.classes.length };
}

/** Returns the times at which a survival model predicts, and none for another model. */
export function listHorizons(label: Label, model: Uint8Array): number[] {
	if (label.kind !== "survival") return [];
	return chooseHorizons(buildSurvivalForm(label, decodeModel(model).baseline!));
}

/** Measures the rows of all participants together. @param score returns undefined for a site that adds none */
export function* measureRows(
	settings: PooledSettings,
	score: (own: OwnSite) => ScoredRows | undefined,
): Measuring<SplineAnswer["test"]> {
	const steps = measurePooled(settings);
	let step = steps.next();
	while (!step.done) {
		const sum = step.value;
		const compute = (own: OwnSite) => {
			const rows = score(own);
			return rows === undefined ? new Float64Array(sum.length) : sum.local(rows);
		};
		step = steps.next(yield { name: sum.name, length: sum.length, span: sum.spans, compute });
	}
	return step.value;
}

export function measureTestSet(
	{ label, smallestCell }: TestSetting,
	tested: Uint8Array,
): Measuring<SplineAnswer["test"]> {
	const question = buildQuestion(label, listHorizons(label, tested));
	return measureRows({ question, smallestCell }, (own) => own.scoreTestSet(tested, question));
}
