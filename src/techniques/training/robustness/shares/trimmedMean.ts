/**
 * The coordinate-wise trimmed mean under MPC. All values of a coordinate are compared pairwise, and the sum
 * without the f largest and f smallest is opened. Values are shared bit by bit, so none can be out of range.
 */
import { type Bits, isAtLeast } from "#src/techniques/mpc/arithmetic/comparison.ts";
import { Numbers } from "#src/techniques/mpc/arithmetic/numbers.ts";
import { ranks } from "#src/techniques/mpc/arithmetic/order.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { checked } from "./checked.ts";
import { sumMetrics } from "./metricSums.ts";
import type { SharedRule } from "./sharedRule.ts";

/** The width of a value, including its sign. */
const VALUE_BITS = 10;
const LARGEST = 2 ** (VALUE_BITS - 1) - 1;
const RANGE = { least: BigInt(-LARGEST - 1), largest: BigInt(LARGEST) };

const VALUES = "values";
const SUM = "sum";

export const sharedTrimmedMean: SharedRule = {
	circuits: (shape) => {
		const { sites, parties, attackers, length } = shape;
		const circuit = new CircuitBuilder("p61", parties);
		sumMetrics(circuit, shape);
		const values = Array.from({ length: sites }, (_, party) => circuit.input(party, VALUES, length, RANGE));
		// Arrange the values of each coordinate next to each other.
		const byCoordinate = Array.from({ length: length * sites }, (_, place) => {
			return (place % sites) * length + Math.floor(place / sites);
		});
		const all = new Numbers(circuit, circuit.gather(circuit.join(values), byCoordinate), 0, RANGE);
		const limits = [attackers, sites - attackers];
		const passed = isAtLeast(ranks(all, sites), limits.map(BigInt));
		const passes = (limit: number): Bits =>
			passed.at(Array.from({ length: all.length }, (_, place) => limits.length * place + limit));
		const kept = passes(0).minus(passes(1)).within(0, 1);
		circuit.output(SUM, kept.times(all).sum(sites).vector);
		return [checked(circuit)];
	},
	inputs: (_, vector) => ({
		// Stochastic rounding keeps values below one step unbiased.
		[VALUES]: vector.map((value) => Math.floor(Math.max(-1, Math.min(1, value)) * LARGEST + Math.random())),
	}),
	aggregate: ({ sites, attackers }, [opened = {}]) =>
		Float64Array.from(opened[SUM]!, (sum) => Number(sum) / LARGEST / (sites - 2 * attackers)),
};
