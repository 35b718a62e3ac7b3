/** Smooths a noisy learning curve for people. Programs get each round's own figures. */
import type { Interval } from "#src/statistics/presentation/digits.ts";
import { informative, type ShownMetrics } from "./metricText.ts";

/** The most that noise may move a shown figure: in points of accuracy, or as a share of a mean error. */
const MAX_REACH = { accuracy: 0.12, meanError: 0.25 };
/** A mean of more points would lag too far behind the model. */
const MAX_SMOOTHED_POINTS = 10;

const FIGURES = ["accuracy", "meanError", "evaluationLoss"] as const;
type Figure = (typeof FIGURES)[number];

export type Smoothed<Round> = Round & {
	/** Present if the figures are means over this and earlier points of the curve. */
	readonly smoothedPoints?: number;
};

/**
 * Replaces each point whose score is mostly noise by its mean with the fewest earlier points that make it precise enough.
 * A point for which there are too few is marked as too noisy.
 * @param history training rounds in order, without the final evaluation
 */
export function smoothed<Round extends ShownMetrics>(history: readonly Round[]): Smoothed<Round>[] {
	const points: Round[] = [];
	return history.map((round) => {
		if (round.tooNoisy || !isNoisy(round)) return round;
		points.push(round);
		for (let count = 1; count <= Math.min(points.length, MAX_SMOOTHED_POINTS); count++) {
			const window = points.slice(-count);
			if (isPrecise(window))
				return count === 1 ? round : { ...round, ...meansOf(window), smoothedPoints: count };
		}
		return { ...round, tooNoisy: true };
	});
}

function isNoisy({ accuracyInterval, meanErrorInterval }: ShownMetrics): boolean {
	return (accuracyInterval ?? meanErrorInterval) !== undefined;
}

function isPrecise(window: readonly ShownMetrics[]): boolean {
	const isError = window[0]!.meanError !== undefined;
	const { value, reach } = meanOf(window, isError ? "meanError" : "accuracy")!;
	return reach <= (isError ? MAX_REACH.meanError * value : MAX_REACH.accuracy);
}

function meansOf(window: readonly ShownMetrics[]): ShownMetrics {
	const shown = window.map(informative);
	return Object.assign(
		{},
		...FIGURES.map((figure) => {
			const mean = meanOf(shown, figure);
			if (mean === undefined) return figure === "evaluationLoss" ? { lossTooNoisy: true } : {};
			const { value, reach } = mean;
			const interval: Interval = [
				Math.max(0, value - reach),
				Math.min(figure === "accuracy" ? 1 : Infinity, value + reach),
			];
			return { [figure]: value, [`${figure}Interval`]: interval };
		}),
	);
}

/** The noise of the points is independent. An interval may be cut off at 0 or 1, so its longer side counts. */
function meanOf(
	window: readonly ShownMetrics[],
	figure: Figure,
): { value: number; reach: number } | undefined {
	let [total, squares] = [0, 0];
	for (const point of window) {
		const [value, interval] = [point[figure], point[`${figure}Interval`]];
		if (value === undefined || interval === undefined) return undefined;
		total += value;
		squares += Math.max(value - interval[0], interval[1] - value) ** 2;
	}
	return { value: total / window.length, reach: Math.sqrt(squares) / window.length };
}

/** Smooths the rounds of a job as they arrive. */
export class Smoother<Round extends ShownMetrics> {
	#points: Round[] = [];

	/** Takes the next round, and returns it as {@link smoothed} would. */
	next(round: Round): Smoothed<Round> {
		const shown = smoothed([...this.#points, round]).at(-1)!;
		if (!round.tooNoisy && isNoisy(round))
			this.#points = [...this.#points, round].slice(1 - MAX_SMOOTHED_POINTS);
		return shown;
	}
}

/** Says that a curve is smoothed; undefined if no point is. */
export function smoothingNote(history: readonly Smoothed<ShownMetrics>[]): string | undefined {
	const most = history.reduce((largest, { smoothedPoints = 1 }) => Math.max(largest, smoothedPoints), 1);
	return most === 1
		? undefined
		: `Single rounds are too noisy, so each figure is the mean of up to ${most} consecutive evaluations.`;
}
