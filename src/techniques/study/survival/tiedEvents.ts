/**
 * Efron's sums have one term for each of d tied events. A term is an analytic function of k, with no singularity below
 * k = d. Gauss's quadrature for sums, on panels no longer than their distance from d, therefore gives them to about
 * 1e-15 in O(log d) steps.
 */
import { symmetricEigen } from "#src/statistics/eigen.ts";

/** The error of a panel falls by (3 + √8)² with each node. */
const NODES = 11;
/** Up to this many terms are added one by one. */
const MAX_DIRECT = 64;

type Rule = readonly (readonly [position: number, count: number])[];

/** By the length of a panel, which is a power of two. */
const rules = new Map<number, Rule>();

/** Calls `visit` such that the sum of count × f(k) over its calls is that of f(k) for k from 0 to d - 1. */
export function forTiedEvents(d: number, visit: (k: number, count: number) => void): void {
	let end = d - Math.min(d, MAX_DIRECT);
	for (let k = end; k < d; k++) visit(k, 1);
	while (end >= 2 * NODES) {
		let length = 1;
		while (2 * length <= Math.min(end, d - end)) length *= 2;
		end -= length;
		for (const [position, count] of ruleOf(length)) visit(end + position, count);
	}
	for (let k = 0; k < end; k++) visit(k, 1);
}

/** Golub and Welsch's (1969) method, with the recurrence of the discrete Chebyshev polynomials. */
function ruleOf(length: number): Rule {
	const known = rules.get(length);
	if (known !== undefined) return known;
	const jacobi = new Float64Array(NODES * NODES);
	for (let j = 1; j < NODES; j++)
		jacobi[(j - 1) * NODES + j] = (j / 2) * Math.sqrt((length * length - j * j) / (4 * j * j - 1));
	const { values, vectors } = symmetricEigen(jacobi);
	const rule: Rule = Array.from(values, (node, i) => [
		(length - 1) / 2 + node,
		length * vectors[i * NODES]! ** 2,
	]);
	rules.set(length, rule);
	return rule;
}
