/** The logistic regressions of an outcome on the logit of its predicted probability (Cox 1958), by Newton's method. */
import { sumOf } from "../../statistics/sumOf.ts";
import { fromLogit, toLogit } from "./intervals.ts";

const MAX_STEPS = 100;
const TOLERANCE = 1e-10;

interface Bin {
	readonly cases: number;
	readonly weight: number;
	/** The mean logit of the bin's predictions. */
	readonly logit: number;
}

interface Coefficient {
	readonly value: number;
	/** Fisher's information, after allowing for the other coefficient. */
	readonly information: number;
}

interface Slope extends Coefficient {
	/** The intercept that was fitted with it. */
	readonly intercept: number;
	/** The mean logit, weighted by information. */
	readonly center: number;
}

/**
 * Returns the intercept with the slope fixed at 1, and the slope with a free intercept. Each is undefined if it has no
 * finite estimate. There must be a case and a control.
 * @param logits by bin, the weighted sum of the logits
 */
export function fitCalibration(
	cases: Float64Array,
	controls: Float64Array,
	logits: Float64Array,
): { readonly intercept: Coefficient | undefined; readonly slope: Slope | undefined } {
	const bins: Bin[] = [];
	for (const [bin, own] of cases.entries()) {
		const weight = own + controls[bin]!;
		// Leaving out the bins that noise has made negative would bias the fit.
		if (weight !== 0) bins.push({ cases: own, weight, logit: logits[bin]! / weight });
	}
	const prevalence = toLogit(sumOf(cases) / (sumOf(cases) + sumOf(controls)));
	return { intercept: fitIntercept(bins), slope: isSeparated(bins) ? undefined : fitSlope(bins, prevalence) };
}

function fitIntercept(bins: readonly Bin[]): Coefficient | undefined {
	let value = 0;
	for (let step = 0; step < MAX_STEPS; step++) {
		const { residual, information } = sumScores(bins, value, 1);
		// A full step can overshoot if the predictions are far off.
		const change = Math.max(-1, Math.min(1, residual / information));
		if (Math.abs(change) < TOLERANCE) return { value, information };
		value += change;
	}
	return undefined;
}

function fitSlope(bins: readonly Bin[], start: number): Slope | undefined {
	let [intercept, value] = [start, 0];
	for (let step = 0; step < MAX_STEPS; step++) {
		const sums = sumScores(bins, intercept, value);
		const center = sums.firstMoment / sums.information;
		const information = sums.secondMoment - center * sums.firstMoment;
		if (!(information > 0)) return undefined;

		const change = (sums.logitResidual - center * sums.residual) / information;
		const shift = sums.residual / sums.information;
		// The change of the linear predictor, as a root mean square, does not depend on the scale of the logits.
		const size = Math.sqrt(shift * shift + (change * change * information) / sums.information);
		if (size < TOLERANCE) return { value, intercept, center, information };
		const damping = 1 / Math.max(1, size);
		intercept += damping * (shift - center * change);
		value += damping * change;
	}
	return undefined;
}

/** Whether some threshold has all cases on one side and all controls on the other. */
function isSeparated(bins: readonly Bin[]): boolean {
	const hasCase = ({ cases }: Bin) => cases > 0;
	const hasControl = ({ cases, weight }: Bin) => cases < weight;
	return (
		bins.findLastIndex(hasControl) <= bins.findIndex(hasCase) ||
		bins.findLastIndex(hasCase) <= bins.findIndex(hasControl)
	);
}

function sumScores(bins: readonly Bin[], intercept: number, slope: number) {
	const sums = { residual: 0, logitResidual: 0, information: 0, firstMoment: 0, secondMoment: 0 };
	for (const { cases, weight, logit } of bins) {
		const probability = fromLogit(intercept + slope * logit);
		const residual = cases - weight * probability;
		const information = weight * probability * (1 - probability);
		sums.residual += residual;
		sums.logitResidual += residual * logit;
		sums.information += information;
		sums.firstMoment += information * logit;
		sums.secondMoment += information * logit * logit;
	}
	return sums;
}
