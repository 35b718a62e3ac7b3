/** Cumulant generating functions of composed grid distributions, and the Chernoff bounds they give. */
import type { GridDistribution } from "./discretize.ts";

/** `count` independent copies, with losses offset + index * spacing. */
export interface ComposedPart {
	readonly distribution: GridDistribution;
	readonly offset: number;
	readonly count: number;
}

interface Support {
	readonly loss: Float64Array;
	readonly logMass: Float64Array;
}

/** log E exp(tilt * loss) of the finite losses, under P. */
export class Cumulants {
	readonly #parts: readonly (Support & { readonly count: number })[];
	readonly #known = new Map<number, number>();

	constructor(parts: readonly ComposedPart[], spacing: number) {
		this.#parts = parts.map((part) => {
			const { mass } = part.distribution;
			const support = { loss: new Float64Array(mass.length), logMass: new Float64Array(mass.length) };
			const length = writeSupport(part, spacing, support);
			return {
				loss: support.loss.subarray(0, length),
				logMass: support.logMass.subarray(0, length),
				count: part.count,
			};
		});
	}

	/** Returns the cumulant of one copy of a part, which normalizes its tilted masses. */
	ofPart(part: number, tilt: number): number {
		const { loss, logMass } = this.#parts[part]!;
		const largest = largestTerm(loss, logMass, tilt);
		// Each skipped term is below 1e-20 of the largest one.
		return largest + Math.log(sumOfTerms(loss, logMass, tilt, largest) + 1e-20 * loss.length);
	}

	at(tilt: number): number {
		return this.#known.getOrInsertComputed(tilt, () => {
			let total = 0;
			for (const [i, { count }] of this.#parts.entries()) total += count * this.ofPart(i, tilt);
			return total;
		});
	}
}

/** Writes the nodes with positive mass and returns their number. */
function writeSupport(
	{ distribution: { index, mass }, offset }: ComposedPart,
	spacing: number,
	into: Support,
): number {
	let length = 0;
	for (let k = 0; k < mass.length; k++) {
		if (!(mass[k]! > 0)) continue;
		into.loss[length] = offset + index[k]! * spacing;
		into.logMass[length++] = Math.log(mass[k]!);
	}
	return length;
}

function largestTerm(loss: Float64Array, logMass: Float64Array, tilt: number): number {
	let largest = Number.NEGATIVE_INFINITY;
	for (let k = 0; k < loss.length; k++) {
		const term = logMass[k]! + tilt * loss[k]!;
		if (term > largest) largest = term;
	}
	return largest;
}

function sumOfTerms(loss: Float64Array, logMass: Float64Array, tilt: number, largest: number): number {
	let sum = 0;
	for (let k = 0; k < loss.length; k++) {
		const term = logMass[k]! + tilt * loss[k]! - largest;
		if (term > -46) sum += Math.exp(term);
	}
	return sum;
}

/**
 * Approximately minimizes a unimodal function of t > 0 with shrinking steps in log t from `start`. Any t
 * gives a valid Chernoff bound, so the search need not be exact.
 */
export function minimizeOverScale(
	valueAt: (t: number) => number,
	start: number,
): { t: number; value: number } {
	let logT = Math.log(start);
	let value = valueAt(start);
	const probe = (candidate: number): boolean => {
		const tried = valueAt(Math.exp(candidate));
		// For a bounded loss the infimum is at infinity, so stop when the gain is negligible.
		if (!(tried < value - 1e-6 * Math.abs(value))) return false;
		value = tried;
		logT = candidate;
		return true;
	};
	for (let step = 2; step > 0.03; step *= 0.4) {
		for (const sign of [1, -1]) {
			let moved = false;
			for (let i = 0; i < 40 && probe(logT + sign * step); i++) moved = true;
			if (moved) break;
		}
	}
	return { t: Math.exp(logT), value };
}
