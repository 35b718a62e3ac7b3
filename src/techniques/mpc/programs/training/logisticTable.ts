/** Builds the result of a logistic regression from the opened values. */
import { derivedIndicators } from "#src/data/derivation/derivedFeature.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type AnswerWarning, warningsField } from "#src/jobs/results/answerWarnings.ts";
import type { Opened } from "../../program.ts";
import { aboutColumns, collinearColumns } from "../common/resultWarnings.ts";
import { featureScales } from "./featureScales.ts";
import { APPROXIMATE, CLASSIFIER_L2, type LogisticChoice, NOT_CONVERGED, penalized } from "./logisticKeys.ts";
import { COEFFICIENT_BITS } from "./logisticNewton.ts";
import { FINE_BITS } from "./logisticRows.ts";
import { FEATURE_BITS, featureNames, rowsOf } from "./trainingRecords.ts";

/**
 * Above this spread, the solver's damping and minimum weight may change a standard error by more than a few
 * percent.
 */
const MAX_SPREAD = 2 ** 18;
/** The share by which rounding a feature may shrink its coefficient without a warning. */
const MAX_ATTENUATION = 0.01;

/** The model that is reported in the columns' own units. */
interface Estimates {
	/**
	 * The coefficients of the features scaled to [-1, 1], followed by the intercept; null if there is no
	 * estimate.
	 */
	readonly values: readonly (number | null)[];
	readonly standardErrors?: readonly number[];
	readonly warnings: readonly (AnswerWarning | false)[];
}

interface Row {
	readonly feature: string;
	readonly oddsRatio: number | null;
	readonly logOddsRatio: number | null;
	readonly logOddsRatioStandardError: number | null;
	readonly coefficient: number;
}

export function logisticTable(choice: LogisticChoice, opened: Opened, description: DatasetSchema): object {
	const { outputs } = opened;
	const names = featureNames(choice, description);
	const scales = featureScales(choice, description);
	const indicators = derivedIndicators(description);
	const classifier = numbersIn(opened, "coefficients");
	const isIrls = outputs.isConverged !== undefined;
	const hasLikelihood = outputs.estimates !== undefined;
	const { values, standardErrors, warnings }: Estimates = hasLikelihood
		? maximumLikelihood(opened, names, indicators, rowsOf(choice).all * opened.contributors)
		: { values: classifier, warnings: [isIrls ? penalized(choice.l2 ?? CLASSIFIER_L2) : APPROXIMATE] };
	const perUnit = (value: number | null | undefined, i: number) =>
		value === null || value === undefined ? null : value / scales[i]!.halfWidth;
	const [tested = 0, right = 0] = [outputs.tested, outputs.right].map(
		(numbers) => numbers && Number(numbers[0]) / 2 ** (isIrls ? FINE_BITS : FEATURE_BITS),
	);
	const isConverged = outputs.isConverged?.[0] === 1n;
	const coefficients = names.map((feature, i): Row => {
		const logOddsRatio = perUnit(values[i], i);
		return {
			feature,
			oddsRatio: logOddsRatio === null ? null : Math.exp(logOddsRatio),
			logOddsRatio,
			logOddsRatioStandardError: logOddsRatio === null ? null : perUnit(standardErrors?.[i], i),
			coefficient: classifier[i]!,
		};
	});
	return {
		coefficients,
		intercept: classifier.at(-1),
		// A missing indicator is 0 at the baseline, so it needs no estimate.
		baselineLogOdds: values.some((value, i) => value === null && !indicators.has(names[i]!))
			? null
			: scales.reduce((left, { centre }, i) => left - (perUnit(values[i], i) ?? 0) * centre, values.at(-1)!),
		converged: isIrls ? isConverged && outputs.hasEstimates?.[0] !== 0n : null,
		accuracy: tested === 0 ? null : right / tested,
		testedRecords: tested,
		scale: scaleText(choice, hasLikelihood),
		...warningsField([
			...warnings,
			isIrls && !isConverged && NOT_CONVERGED,
			hasLikelihood && coefficients.some(misleads) && OTHER_SCALE,
		]),
	};
}

/**
 * Whether reading the classifier's coefficient as the log odds ratio would be off by a tenth of a standard
 * error.
 */
function misleads({ coefficient, logOddsRatio, logOddsRatioStandardError }: Row): boolean {
	return (
		logOddsRatio !== null && Math.abs(coefficient - logOddsRatio) > (logOddsRatioStandardError ?? 0) / 10
	);
}

const OTHER_SCALE: AnswerWarning = {
	code: "fit.scaled_coefficient",
	message:
		"The fields coefficient and intercept are a classifier's weights for features scaled to [-1, 1], not log odds ratios. Read oddsRatio, logOddsRatio and baselineLogOdds instead.",
};

/**
 * @param indicators inputs that are usually constant. If one depends on another feature instead, the warnings name that.
 * @param rows the total number of rows of all organizations, including padding
 */
function maximumLikelihood(
	opened: Opened,
	names: readonly string[],
	indicators: ReadonlySet<string>,
	rows: number,
): Estimates {
	const values = numbersIn(opened, "estimates");
	if (opened.outputs.hasEstimates![0] === 0n)
		return { values: values.map(() => null), warnings: [NO_ESTIMATES] };
	const [spreads, factors] = [numbersIn(opened, "spreads"), numbersIn(opened, "factors")];
	const standardErrors = spreads.map((spread, i) => Math.sqrt(spread) * factors[i]!);
	// Rounding adds a twelfth of a squared step to each row's square, whose weight is 1/4 at most.
	const isUnresolved = (i: number) =>
		(standardErrors[i]! ** 2 * rows) / 48 / 4 ** FINE_BITS > MAX_ATTENUATION;
	return {
		values: values.map((value, i) => (isUnresolved(i) ? null : value)),
		standardErrors,
		warnings: [
			aboutColumns(
				"mpc.wide_bounds",
				names.filter((name, i) => isUnresolved(i) && !indicators.has(name)),
				(unresolved) =>
					`There is no odds ratio for ${unresolved}: the values are constant, or vary too little for bounds so wide, and the other estimates may not be fully adjusted for them. Narrow the bounds, or leave these features out.`,
			),
			collinearColumns(names.filter((_, i) => !isUnresolved(i) && spreads[i]! > MAX_SPREAD)),
		],
	};
}

const NO_ESTIMATES: AnswerWarning = {
	code: "fit.not_converged",
	message:
		"The maximum likelihood fit has not converged, so there are no odds ratios. If features separate the outcomes, none exist: use fewer features, or state program.l2. Otherwise raise program.steps.",
};

function scaleText({ l2 = CLASSIFIER_L2 }: LogisticChoice, hasLikelihood: boolean): string {
	const source = hasLikelihood ? "maximum likelihood estimates from all records" : "the same model";
	return `coefficient and intercept are the classifier (l2 ${l2}, without held-out records), for features scaled to [-1, 1] by their bounds. logOddsRatio, oddsRatio and baselineLogOdds are ${source}, per unit of each column.`;
}

function numbersIn({ outputs }: Opened, name: string): number[] {
	return outputs[name]!.map((value) => Number(value) / 2 ** COEFFICIENT_BITS);
}
