/**
 * Arithmetic that gives the same bits on every processor. A model's quality is part of a certified result, so the code that
 * derives it uses only +, -, *, / and square roots.
 */
import { sumOf } from "../../statistics/sumOf.ts";

export function dot(one: readonly number[], other: readonly number[]): number {
	let total = 0;
	for (let i = 0; i < one.length; i++) total += one[i]! * other[i]!;
	return total;
}

export function squared(value: number): number {
	return value * value;
}

/** Returns the standard deviation of a sum of independent terms, from theirs. */
export function inQuadrature(...deviations: readonly number[]): number {
	return Math.sqrt(sumOf(deviations.map(squared)));
}

/** The natural logarithm of a probability above 0, by the series of 2 artanh((x - 1) / (x + 1)). */
export function logOf(probability: number): number {
	let [x, doublings] = [probability, 0];
	for (; x > 0 && x < Math.SQRT1_2; doublings++) x *= 2;
	const ratio = (x - 1) / (x + 1);
	let series = 0;
	for (let odd = 23; odd >= 1; odd -= 2) series = series * ratio * ratio + 1 / odd;
	return 2 * ratio * series - doublings * Math.LN2;
}
