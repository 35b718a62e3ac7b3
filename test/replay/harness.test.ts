import { globSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { Mechanism } from "../../src/privacy/mechanisms/recording.ts";
import { compareCharges } from "./harness/charges.ts";
import { compareTapes } from "./harness/distances.ts";
import { distinguishing, Facts } from "./harness/facts.ts";
import { compareLoss, measureMu } from "./harness/privacyLoss.ts";
import { Tape } from "./harness/tape.ts";

const SUM: Mechanism = { name: "sum", sensitivity: 5, norm: "l2", parameter: 10 };

/** A tape of node 0 with one call for each input. */
function tapeOf(mechanism: Mechanism, ...inputs: number[][]): Tape {
	const tape = new Tape(() => 0);
	for (const input of inputs) tape.mechanism(mechanism, input, () => 0);
	return tape;
}

describe("the comparison of mechanisms", () => {
	it.each([
		["l2", 1],
		["l1", 7 / 5],
		["max", 4 / 5],
		["l0", 2 / 5],
	] as const)("measures distances in the norm %s", (norm, ratio) => {
		const mechanism = { ...SUM, norm };
		const compared = compareTapes(tapeOf(mechanism, [0, 0, 1]), tapeOf(mechanism, [3, -4, 1]), [0], 1);
		expect(compared.largestRatio).toBeCloseTo(ratio, 12);
		expect(compared.violations).toHaveLength(ratio > 1 ? 1 : 0);
	});

	it("adds up the distances within a pool", () => {
		const compare = (mechanism: Mechanism) =>
			compareTapes(tapeOf(mechanism, [0], [0]), tapeOf(mechanism, [4], [4]), [0], 1).violations;
		expect(compare(SUM)).toEqual([]);
		expect(compare({ ...SUM, pool: "epoch" })).toHaveLength(1);
	});

	it("refuses another number of calls, other noise, an input that is not a number, and a change at another node", () => {
		const recorded = tapeOf(SUM, [0]);
		for (const replayed of [
			tapeOf(SUM, [0], [0]),
			tapeOf({ ...SUM, parameter: 9 }, [0]),
			tapeOf(SUM, [Number.NaN]),
		])
			expect(compareTapes(recorded, replayed, [0], 1).violations).toHaveLength(1);
		expect(compareTapes(recorded, tapeOf(SUM, [1]), [1], 1).violations).toHaveLength(1);
	});
});

describe("a replay", () => {
	it("returns other shares with the recorded sum", () => {
		let node = 0;
		const share = { ...SUM, isShare: true, modulusBits: 8 };
		const sharesOf = (tape: Tape) =>
			[0, 1].map((index) => {
				node = index;
				return tape.mechanism(share, [0, 0], () => Uint32Array.of(250, 3));
			});
		const recorded = new Tape(() => node);
		sharesOf(recorded);
		const [first, second] = sharesOf(new Tape(() => node, { of: recorded, movesShares: true }));
		expect([...first!]).not.toEqual([250, 3]);
		expect([...first!].map((value, i) => (value + second![i]!) % 256)).toEqual([244, 6]);
	});

	it("samples the same records, and always the added one", () => {
		const records = (values: number[]) => ({
			features: Float32Array.from(values),
			labels: new Float32Array(values.length),
			rows: values.length,
		});
		const values = Array.from({ length: 200 }, (_, i) => i % 150);
		const recorded = new Tape(() => 0);
		const before = [...recorded.sample(records(values), 0.3)];
		const after = new Tape(() => 0, { of: recorded, movesShares: false }).sample(
			records([-1, ...values]),
			0.3,
		);
		expect(before.length).toBeGreaterThan(35);
		expect(before.length).toBeLessThan(85);
		expect([...after]).toEqual([0, ...before.map((row) => row + 1)]);
	});

	it("samples the same persons, and always the added one, even if all first rows are equal", () => {
		const sample = (tape: Tape, persons: number[][]) => {
			const features = Float32Array.from(persons.flat());
			let rows = 0;
			const starts = Uint32Array.from([0, ...persons.map(({ length }) => (rows += length))]);
			return [...tape.sample({ features, labels: new Float32Array(rows), rows }, 0.3, starts)];
		};
		const persons = Array.from({ length: 200 }, (_, i) => [0, i]);
		const recorded = new Tape(() => 0);
		const before = sample(recorded, persons);
		const after = sample(new Tape(() => 0, { of: recorded, movesShares: false }), [[0, -1, -1], ...persons]);
		expect(before.length).toBeGreaterThan(35);
		expect(before.length).toBeLessThan(85);
		expect(after).toEqual([0, ...before.map((person) => person + 1)]);
	});
});

describe("the privacy loss of a person at two nodes", () => {
	// The analytic Gaussian mechanism needs a noise multiplier of 3.7306 here (Balle and Wang 2018).
	const promise = { epsilon: 1, delta: 1e-5 };
	const lossOf = (mechanism: Mechanism) => {
		const [recorded, replayed] = [0, 1].map((input) => {
			let node = 0;
			const tape = new Tape(() => node);
			for (; node < 2; node++) tape.mechanism(mechanism, [input], () => 0);
			return tape;
		});
		return compareLoss(recorded!, replayed!, [promise]);
	};

	it("composes where each node adds its own noise", () => {
		const parameter = Math.SQRT2 * 3.7306;
		expect(lossOf({ ...SUM, parameter }).largestRatio).toBeCloseTo(1, 2);
		expect(lossOf({ ...SUM, parameter: 1.02 * parameter }).violations).toEqual([]);
		expect(lossOf({ ...SUM, parameter: 0.98 * parameter }).violations).toHaveLength(1);
	});

	it("doubles under shared noise that was sized for one node", () => {
		const share = { ...SUM, isShare: true, parameter: 3.7306 };
		expect(lossOf(share).largestRatio).toBeCloseTo(2, 1);
	});
});

it("compares the last job's privacy loss with the partition that was charged less", () => {
	// The earlier call does not count, and the last one moves by half of its noise.
	const mu = measureMu(tapeOf(SUM, [0], [0, 0]), tapeOf(SUM, [5], [3, 4]), new Map([[0, 1]]));
	expect(mu).toBeCloseTo(0.5, 12);

	const charge = (partition: string, noiseMultiplier: number) =>
		({ partition, event: { kind: "gaussian", noiseMultiplier } }) as const;
	const paid = [charge("train", 2), charge("heldOut", 2)];
	expect(compareCharges(mu, paid).violations).toEqual([]);
	expect(compareCharges(mu, paid.with(1, charge("heldOut", 2.01))).violations).toHaveLength(1);
	expect(compareCharges(mu, paid.slice(0, 1)).violations).toHaveLength(1);
	expect(compareCharges(0, paid).violations).toEqual(["no input of the last job moves"]);
});

it("counts a difference only if it separates all runs of the two datasets", () => {
	const run = (value: object) => {
		const facts = new Facts();
		facts.add("job", value);
		return facts;
	};
	const ours = [run({ order: ["a", "b"], race: 1 }), run({ order: ["a", "b"], race: 2 })];
	const theirs = [run({ order: ["b", "b"], race: 3 }), run({ order: ["b", "b"], race: 1 })];
	expect(distinguishing(ours, theirs)).toEqual(["- job.order.0 = a", "+ job.order.0 = b"]);
});

it("sees every draw of noise: samplers are called by mechanisms alone", () => {
	const draws =
		/sampleExactGaussian\(|fillDiscreteLaplace\(|addNoiseOnGrid\(|new ExactSelection|[sS]ampler\.fill\(|Gaussian\(\w+\)\.fill\(/;
	const unrecorded = globSync("{src,node,protocols}/**/*.ts").filter((file) => {
		const source = readFileSync(file, "utf8");
		const isSampler = file.startsWith("src/privacy/samplers/") || file === "src/privacy/bulkEncoding.ts";
		return !isSampler && draws.test(source) && !source.includes("runMechanism");
	});
	expect(unrecorded).toEqual([]);

	// The kernel does not record the samples that it hands out. harness/hiddenMechanisms.ts declares these two.
	const takers = globSync("{src,node,protocols}/**/*.ts").filter((file) =>
		/\bsampleGaussian(?:Exactly)?\(/.test(readFileSync(file, "utf8")),
	);
	expect(takers.sort()).toEqual([
		"src/privacy/kernel/noise.ts",
		"src/techniques/mpc/workerTasks.ts",
		"src/techniques/psi/countNoise.ts",
	]);
});

it("is out of the product's reach: no source installs a recorder", () => {
	const installing = globSync("{src,node,protocols,bin,testnet}/**/*.{ts,mjs}").filter((file) =>
		readFileSync(file, "utf8").includes("setRecorder"),
	);
	expect(installing).toEqual(["src/privacy/mechanisms/recording.ts"]);
});

it.each([
	["accepts a fresh sample", "train", 0.1, 1, 0],
	["finds a sample that is used twice", "train", 0.1, 2, 1],
	["finds a sample at another rate", "train", 0.2, 1, 1],
	["finds a sample of the test set", "heldOut", 0.1, 1, 1],
] as const)("a tape %s", (_, partition, rate, calls, unmatched) => {
	const recordOf = (value: number) => ({
		features: Float32Array.of(value),
		labels: Float32Array.of(0),
		rows: 1,
	});
	const split = { train: recordOf(1), heldOut: recordOf(2) };
	const tape = new Tape(() => 0);
	tape.noteSplit(split);

	tape.sample(split[partition], rate);
	for (let call = 0; call < calls; call++)
		tape.mechanism({ ...SUM, sample: { reads: ["train"], samplingRate: 0.1 } }, [0], () => 0);
	expect(tape.unmatched.size).toBe(unmatched);
});
