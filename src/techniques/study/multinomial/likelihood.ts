/**
 * The multinomial logistic model, log(P(Y = k) / P(Y = reference)) = xβₖ (Agresti, "Categorical Data Analysis",
 * chapter 8). The parameters are the coefficients of each level after the reference, one level after the other.
 */
import { exp, log } from "#src/statistics/elementary.ts";
import { identity } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { LevelData, Likelihood } from "../categorical/likelihood.ts";

export function buildMultinomialLikelihood(data: LevelData, levels: readonly string[]): Likelihood {
	const { levelWeights, design } = data;
	const width = design.terms.length;
	const total = sumOf(levelWeights);
	const masses = levelWeights.map((weight) => (weight * (total - weight)) / total);
	const columns = levels.slice(1).flatMap(() => [...design.terms.keys()]);

	const start = new Float64Array(columns.length);
	const toReported = identity(columns.length);
	for (let level = 1; level < levels.length; level++) {
		const first = (level - 1) * width;
		start[first] = log(levelWeights[level]! / levelWeights[0]!);
		for (let j = 1; j < width; j++) toReported[first * columns.length + first + j] = -data.terms[j]!.mean;
	}
	return {
		columns,
		start,
		information: masses.slice(1).flatMap((mass) => design.terms.map(() => mass)),
		// The rarest level's coefficients are the first to overshoot, so it sets the limit on a step.
		mass: Math.min(...masses),
		names: levels.slice(1).flatMap((level) => design.terms.map(({ name }) => `${level}:${name}`)),
		toReported,
		at: (parameters) => evaluateAt(parameters, levels.length, width),
	};
}

/** The information is the expected square of the score, so each level adds the score that a record would have in it. */
function evaluateAt(parameters: Float64Array, levels: number, width: number): ReturnType<Likelihood["at"]> {
	const [logits, odds] = [new Float64Array(levels), new Float64Array(levels)];
	const score = new Float64Array(parameters.length);
	return ({ x, level }, add) => {
		let largest = 0;
		for (let k = 1; k < levels; k++) {
			logits[k] = 0;
			for (let j = 0; j < width; j++) logits[k]! += x[j]! * parameters[(k - 1) * width + j]!;
			largest = Math.max(largest, logits[k]!);
		}
		let total = 0;
		for (let k = 0; k < levels; k++) {
			odds[k] = exp(logits[k]! - largest);
			total += odds[k]!;
		}

		for (let possible = 0; possible < levels; possible++) {
			for (let k = 1; k < levels; k++) {
				const residual = Number(k === possible) - odds[k]! / total;
				for (let j = 0; j < width; j++) score[(k - 1) * width + j] = residual * x[j]!;
			}
			add(score, Number(possible === level), odds[possible]! / total);
		}
		return logits[level]! - largest - log(total);
	};
}
