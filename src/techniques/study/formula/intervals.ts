/** Interval arithmetic. A result contains every value, other than NaN, that operands within the bounds can give. */
import { pow } from "#src/statistics/elementary.ts";
import type { Bounds } from "./types.ts";

const UNBOUNDED: Bounds = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];

function hull(values: readonly number[]): Bounds {
	// Adding 0 turns -0 into 0.
	return values.some(Number.isNaN) ? UNBOUNDED : [Math.min(...values) + 0, Math.max(...values) + 0];
}

function corners(one: readonly number[], other: Bounds, apply: (a: number, b: number) => number): number[] {
	return one.flatMap((a) => other.map((b) => apply(a, b)));
}

function hasZero([low, high]: Bounds): boolean {
	return low <= 0 && high >= 0;
}

export function sumBounds(one: Bounds, other: Bounds): Bounds {
	return hull([one[0] + other[0], one[1] + other[1]]);
}

export function differenceBounds(one: Bounds, [low, high]: Bounds): Bounds {
	return sumBounds(one, [-high, -low]);
}

export function productBounds(one: Bounds, other: Bounds): Bounds {
	return hull(corners(one, other, (a, b) => (a === 0 || b === 0 ? 0 : a * b)));
}

export function quotientBounds(dividend: Bounds, divisor: Bounds): Bounds {
	return hasZero(divisor) ? UNBOUNDED : hull(corners(dividend, divisor, (a, b) => a / b));
}

export function powerBounds(base: Bounds, exponent: Bounds): Bounds {
	if (hasZero(base) && exponent[0] < 0) return UNBOUNDED;
	if (base[0] < 0 && exponent[0] !== exponent[1]) return UNBOUNDED;
	// A fractional power of a negative number is NaN.
	const bases = [...base, ...(hasZero(base) ? [0] : [])].filter(
		(a) => a >= 0 || !Number.isNaN(pow(a, exponent[0])),
	);
	return bases.length === 0 ? UNBOUNDED : hull(corners(bases, exponent, pow));
}

export function absoluteBounds(bounds: Bounds): Bounds {
	return hull([...bounds.map(Math.abs), ...(hasZero(bounds) ? [0] : [])]);
}

/** @param least where the function's domain begins */
export function increasingBounds(bounds: Bounds, apply: (x: number) => number, least: number): Bounds {
	return hull(bounds.map((bound) => apply(Math.max(bound, least))));
}
