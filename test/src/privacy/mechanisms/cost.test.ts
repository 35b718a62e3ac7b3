/** The events that releases are charged as, held against the exact hockey-stick divergence of their outputs. */
import { describe, expect, it } from "vitest";
import { discreteLaplaceMoments } from "#scripts/vectors/accounting/moments.ts";
import { deltaBounds } from "#src/privacy/accounting/accountant.ts";
import { exponentialMechanism } from "#src/privacy/mechanisms/exponential.ts";
import { planLocally } from "#src/techniques/queries/local.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { exponentialLaw } from "./exponentialLaw.ts";

/** The larger of sum max(0, p - e^epsilon q) either way round. */
function hockeyStick(p: readonly number[], q: readonly number[], epsilon: number): number {
	const factor = Math.exp(epsilon);
	const one = p.reduce((sum, value, i) => sum + Math.max(0, value - factor * q[i]!), 0);
	const other = q.reduce((sum, value, i) => sum + Math.max(0, value - factor * p[i]!), 0);
	return Math.max(one, other);
}

/** Neighbouring scores of sensitivity 1 that move to both sides, and to one. */
const neighbours: readonly (readonly [readonly number[], readonly number[]])[] = [
	[
		[1, 0, 0, 0, 0, 0],
		[0, 1, 1, 1, 1, 1],
	],
	[
		[3, 2, 0, 5],
		[2, 3, 1, 4],
	],
	[
		[2, 2],
		[3, 1],
	],
];
const monotoneNeighbours: typeof neighbours = [
	[
		[1, 0, 0, 0],
		[1, 1, 1, 1],
	],
	[
		[2, 2, 5],
		[3, 2, 5],
	],
	[
		[0, 0, 0, 0, 0],
		[1, 0, 0, 0, 0],
	],
];
const EPSILONS = [0, 0.1, 0.4, 0.8, 1.2];

describe("the cost that mechanisms state", () => {
	for (const monotone of [false, true]) {
		const pairs = monotone ? monotoneNeighbours : neighbours;
		const rate = monotone ? 1.25 : 1.25 / 2;
		const request = { epsilon: 1.25, sensitivity: 1, monotone };

		it(`bounds the exponential mechanism's outputs, ${monotone ? "monotone" : "general"} scores`, () => {
			const { event } = exponentialMechanism(request);
			for (const [one, other] of pairs) {
				const [p, q] = [one, other].map((scores) => exponentialLaw(scores, rate)) as [number[], number[]];
				for (const epsilon of EPSILONS) {
					expect(hockeyStick(p, q, epsilon)).toBeLessThanOrEqual(deltaBounds(event, epsilon).upper);
				}
			}
		});
	}

	it("is a sum's noise itself, for every neighbour within its units, and near it for the farthest", () => {
		const sum = { kind: "sum", column: "age", bounds: [0, 100], privacy: { epsilon: 0.8 } };
		const { event } = planLocally(parseQuerySpec(sum));
		if (event.kind !== "discreteLaplace") throw new Error(event.kind);
		const { pmf } = discreteLaplaceMoments(event.scale);
		const size = pmf.length - 1;
		const shifted = (shift: number) =>
			Array.from({ length: 2 * size }, (_, i) => pmf[Math.abs(i - size - shift)] ?? 0);
		const base = shifted(0);
		for (const epsilon of [0.2, 0.6]) {
			const { upper } = deltaBounds(event, epsilon);
			for (const units of [1, event.sensitivity >> 1, event.sensitivity]) {
				expect(hockeyStick(base, shifted(units), epsilon)).toBeLessThanOrEqual(upper * (1 + 1e-9));
			}
			expect(hockeyStick(base, shifted(event.sensitivity), epsilon) / upper).toBeGreaterThan(0.98);
			expect(hockeyStick(base, shifted(2 * event.sensitivity), epsilon)).toBeGreaterThan(upper);
		}
	});
});
