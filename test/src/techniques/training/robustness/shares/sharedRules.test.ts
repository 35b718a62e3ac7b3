/** Rules on shares against the same rules on vectors that everybody sees. */
import { describe, expect, it } from "vitest";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import { areSquares } from "#src/techniques/mpc/execution/squares.ts";
import { coordinateMedian, trimmedMean } from "#src/techniques/training/robustness/coordinates.ts";
import { krum } from "#src/techniques/training/robustness/krum.ts";
import { SHARED_RULES } from "#src/techniques/training/robustness/shares/allRules.ts";
import { CENTRE, MAX_VOTERS, REACH } from "#src/techniques/training/robustness/shares/coordinateMedian.ts";
import type {
	LocalVectors,
	Opened,
	SharedRule,
	SharedShape,
} from "#src/techniques/training/robustness/shares/sharedRule.ts";
import { decodeSmallFloat, encodeSmallFloat } from "#src/techniques/training/robustness/shares/smallFloat.ts";
import { mean } from "#src/techniques/training/robustness/vectors.ts";
import { runInTheClear } from "#test/src/techniques/mpc/inTheClear.ts";
import { opened, openedByCommittee } from "#test/src/techniques/mpc/parties.ts";

type Sharing = (site: number, inputs: LocalVectors) => LocalVectors;

/** One round of all sites, some of which may share something else than their rule says. */
function aggregated(
	rule: SharedRule,
	vectors: readonly Float64Array[],
	attackers: number,
	share: Sharing = (_, inputs) => inputs,
): Float64Array {
	const sites = vectors.length;
	const shape: SharedShape = {
		sites,
		parties: sites,
		attackers,
		length: vectors[0]!.length,
		figures: 1,
	};
	const results: Opened[] = [];
	for (const circuit of rule.circuits(shape)) {
		const inputs = vectors.map((vector, site) => {
			const figures = results.length === 0 ? { figures: Float64Array.of(site) } : {};
			return { ...share(site, rule.inputs(shape, vector, results)), ...figures };
		});
		results.push(opened(circuit, inputs, { threshold: attackers }));
	}
	expect(results[0]?.figures).toEqual([BigInt((sites * (sites - 1)) / 2)]);
	return rule.aggregate(shape, results);
}

/** Around a common direction, the last ones far off. */
function vectorsFor(count: number, wrong: number, length = 6): Float64Array[] {
	const random = seededRandomForTests(count * length);
	const common = Float64Array.from({ length }, () => random() / 4 - 1 / 8);
	return Array.from({ length: count }, (_, site) =>
		common.map((value) => (site >= count - wrong ? -4 * value : value + random() / 20)),
	);
}

const rounded = (vector: Float64Array) => vector.map((value) => decodeSmallFloat(encodeSmallFloat(value)));

describe("the median on shares", () => {
	it("is the median of the sites' numbers as floats of eight bits", { tags: "slow" }, () => {
		for (const [sites, attackers] of [
			[3, 1],
			[5, 2],
			[7, 1],
		] as const) {
			const vectors = vectorsFor(sites, attackers).map(rounded);
			expect(aggregated(SHARED_RULES.coordinate_median, vectors, attackers)).toEqual(
				coordinateMedian(vectors, attackers),
			);
		}
	});

	it("is, of an even number of sites, one of the middle two, in turns", () => {
		const vectors = [1, 2, 3, 4].map((site) => rounded(Float64Array.of(site / 8, site / 8, -site / 8)));
		expect([...aggregated(SHARED_RULES.coordinate_median, vectors, 1)]).toEqual(
			[3 / 8, 2 / 8, -2 / 8].map((value) => decodeSmallFloat(encodeSmallFloat(value))),
		);
	});

	it("stays among the honest numbers when liars vote as no number would", () => {
		const vectors = vectorsFor(5, 0).map(rounded);
		let turn = 0;
		const result = aggregated(SHARED_RULES.coordinate_median, vectors, 2, (site, inputs) =>
			site < 3 ? inputs : { votes: inputs.votes!.map(() => (turn++ % 3 === site % 2 ? 1 : 0)) },
		);
		for (const [i, value] of result.entries()) {
			const honest = vectors.slice(0, 3).map((vector) => vector[i]!);
			expect(value).toBeGreaterThanOrEqual(Math.min(...honest));
			expect(value).toBeLessThanOrEqual(Math.max(...honest));
		}
	});

	it("tells sums of votes that reach a threshold from those that do not, for as many voters as it is for", () => {
		const field = FIELDS.p61;
		const sums = Array.from({ length: 2 * REACH }, (_, i) => CENTRE + BigInt(i - REACH));
		const reached = Array.from(sums, (_, i) => (i < REACH ? 0n : 1n));
		expect(field.toIntegers(areSquares(field, field.fromIntegers(sums)))).toEqual(reached);
		expect(MAX_VOTERS).toBe(2 * REACH - 1);
	});
});

it("rounds numbers to floats of eight bits, by a sixteenth of them at most", () => {
	const random = seededRandomForTests(7);
	for (let i = 0; i < 500; i++) {
		const value = (random() < 0.5 ? -1 : 1) * 2 ** (-14 * random());
		const code = encodeSmallFloat(value);
		expect(Math.abs(decodeSmallFloat(code) / value - 1)).toBeLessThanOrEqual(1 / 16);
		expect(encodeSmallFloat(decodeSmallFloat(code))).toBe(code);
	}
	expect([-9, -1, 0, 1, 9, Number.NaN].map(encodeSmallFloat)).toEqual([1, 1, 128, 255, 255, 128]);
});

it("takes the trimmed mean on shares", () => {
	const vectors = vectorsFor(5, 1).map((vector) => vector.map((value) => Math.round(value * 511) / 511));
	const result = aggregated(SHARED_RULES.trimmed_mean, vectors, 1);
	for (const [i, value] of trimmedMean(vectors, 1).entries()) expect(result[i]).toBeCloseTo(value, 2);
});

it.each([
	["trimmed_mean", "values", 512],
	["coordinate_median", "votes", 2],
] as const)("names the party that shares to the %s what is out of range", (rule, name, value) => {
	expect(() =>
		aggregated(SHARED_RULES[rule], vectorsFor(3, 0, 1), 1, (site, inputs) =>
			site === 1 ? { [name]: inputs[name]!.fill(value) } : inputs,
		),
	).toThrow(
		expect.objectContaining({ code: "mpc.bad_input", facts: expect.objectContaining({ places: [1] }) }),
	);
});

describe("multi-Krum on shares", () => {
	it("is the mean of the vectors that it selects in the clear", { tags: "slow" }, () => {
		const vectors = vectorsFor(5, 1);
		const { aggregate, selected } = krum(vectors, 1, 4);
		expect(selected).toEqual([0, 1, 2, 3]);
		const result = aggregated(SHARED_RULES.multi_krum, vectors, 1);
		for (const [i, value] of aggregate.entries()) expect(result[i]).toBeCloseTo(value, 5);
	});

	it("scores each vector by exactly its n - f - 2 nearest neighbours", { tags: "slow" }, () => {
		// Two neighbours give the scores 26, 17, 17, 10, 25, and drop the first vector. One or three would drop the last.
		const vectors = [0, 1, 5, 6, 9].map((value) => Float64Array.of(value / 16));
		expect([...aggregated(SHARED_RULES.multi_krum, vectors, 1)]).toEqual([5.25 / 16]);
	});

	it("takes means of groups among many, on shares that a committee of them holds", { tags: "slow" }, () => {
		const shape: SharedShape = { sites: 20, parties: 5, attackers: 1, length: 6, figures: 0 };
		const vectors = vectorsFor(20, 1);
		const inputs = vectors.map((vector) => SHARED_RULES.multi_krum.inputs(shape, vector, []));
		const opened = openedByCommittee(SHARED_RULES.multi_krum.circuits(shape)[0]!, inputs);
		const groups = Array.from({ length: 9 }, (_, group) =>
			mean(vectors.filter((__, site) => site % 9 === group)),
		);
		const { aggregate } = krum(groups, 1, 8);
		for (const [i, value] of SHARED_RULES.multi_krum.aggregate(shape, [opened]).entries())
			expect(value).toBeCloseTo(aggregate[i]!, 3);
	});

	it("names who shares a vector that looks short because its numbers wrap around the field", {
		tags: "slow",
	}, () => {
		const vectors = vectorsFor(5, 0);
		expect(() =>
			aggregated(SHARED_RULES.multi_krum, vectors, 1, (site, inputs) =>
				site === 3 ? { update: inputs.update!.map((value, i) => (i === 0 ? 2 ** 52 : value)) } : inputs,
			),
		).toThrow(
			expect.objectContaining({ code: "mpc.bad_input", facts: expect.objectContaining({ places: [3] }) }),
		);
	});

	describe("among ten", () => {
		const shape: SharedShape = { sites: 10, parties: 7, attackers: 2, length: 4, figures: 0 };
		const [circuit] = SHARED_RULES.multi_krum.circuits(shape) as [Circuit];
		/** 2^14 stands for 1, and rounding four coordinates may add 3. */
		const LONGEST = 2n ** 14n + 3n;
		const inputsWith = (last: readonly bigint[]) =>
			Array.from({ length: 10 }, (_, site) => ({ update: site === 9 ? last : [-LONGEST, 0n, 0n, 0n] }));

		it("accepts the longest vectors in opposite directions, and refuses one that is a unit longer", () => {
			const { outputs } = runInTheClear(circuit, { inputs: inputsWith([LONGEST, 0n, 0n, 0n]) });
			const aggregate = SHARED_RULES.multi_krum.aggregate(shape, [outputs]);
			expect(aggregate[0]).toBeCloseTo(-1, 3);
			expect(() => runInTheClear(circuit, { inputs: inputsWith([LONGEST, 1n, 0n, 0n]) })).toThrow(/party 9/);
		});

		it("checks each vector by 40 random projections or more", () => {
			const projections = circuit.instructions.flatMap((one) =>
				one.op === "matmul" && circuit.instructions[one.a]?.op === "input" && one.b !== one.a
					? one.columns
					: [],
			);
			expect(projections).toHaveLength(10);
			expect(Math.min(...projections)).toBeGreaterThanOrEqual(40);
		});

		it("has an honest party shorten a vector that would fail the check", () => {
			const { update } = SHARED_RULES.multi_krum.inputs(shape, Float64Array.of(1, 1, -1, 1), []);
			expect([...update!]).toEqual([8192, 8192, -8192, 8192]);
		});
	});
});
