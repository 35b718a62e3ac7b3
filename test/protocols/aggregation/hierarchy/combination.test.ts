import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { packRing, unpackRing } from "#crypto/masking/ringPacking.ts";
import { assignCohorts, dealingHash } from "#protocols/aggregation/hierarchy/cohortAssignment.ts";
import {
	add,
	additionFlaw,
	additionsOn,
	combine,
	FAN_IN,
	nameOf,
	type Path,
	treeFlaw,
} from "#protocols/aggregation/hierarchy/combination.ts";
import { sampleSize } from "#test/sampleSize.ts";

const SHAPE = { length: 13, modulusBits: 12 };

function sumsOf(count: number, seed = 1) {
	return Array.from({ length: count }, (_, c) => ({
		packed: packRing(
			Uint32Array.from({ length: SHAPE.length }, (__, i) => (c * 977 + i * 31 * seed + 7) % 4096),
			SHAPE.modulusBits,
		),
		survivors: 5 + c,
	}));
}

type Sum = ReturnType<typeof sumsOf>[number];

/** What each cohort finds wrong with the tree of these paths. */
function flawsOf(sums: readonly Sum[], paths: readonly Path[], additions = additionsOn(paths)) {
	const tree = { sums: sums.map(({ packed, survivors }) => nameOf(packed, survivors)), additions };
	return sums.map(({ packed }, index) => {
		const totals = (paths[index] ?? []).map((step) => step.packed);
		return treeFlaw(tree, { index, packed }, totals, SHAPE);
	});
}

describe("a tree of cohort sums", () => {
	test.each([1, 2, FAN_IN, FAN_IN + 1, 40, 64])(
		"adds %i of them exactly, and every cohort finds its way to the root",
		(count) => {
			const sums = sumsOf(count);
			const { packed, survivors, paths } = combine(sums, SHAPE);
			const expected = Uint32Array.from({ length: SHAPE.length }, (_, i) =>
				sums.reduce((total, sum) => (total + (unpackRing(sum.packed, 12, 13)[i] as number)) % 4096, 0),
			);
			expect(unpackRing(packed, 12, 13)).toEqual(expected);
			expect(survivors).toBe(sums.reduce((total, sum) => total + sum.survivors, 0));
			for (const path of paths) expect(path).toHaveLength(count > FAN_IN ? 2 : 1);
			expect(flawsOf(sums, paths)).toEqual(sums.map(() => undefined));
		},
	);

	test("is refused by whose sum was replaced, left out or counted wrong", () => {
		const sums = sumsOf(5);
		const own = { ...(sums[2] as Sum), index: 2 };
		const { addition, packed } = add(sums, SHAPE);
		const replaced = sums.map((sum, c) => (c === 2 ? (sumsOf(5, 9)[2] as typeof sum) : sum));
		const other = add(replaced, SHAPE);
		expect(additionFlaw(other.addition, own, other.packed, SHAPE)).toMatch(/cohort's part is not in it/);
		const without = add(sums.slice(3), SHAPE);
		expect(additionFlaw(without.addition, own, without.packed, SHAPE)).toMatch(/cohort's part is not in it/);
		expect(additionFlaw(addition, { ...own, index: 1 }, packed, SHAPE)).toMatch(/cohort's part is not in it/);
		const inflated = { ...addition, total: { ...addition.total, survivors: 99 } };
		expect(additionFlaw(inflated, own, packed, SHAPE)).toMatch(/contributor count is wrong/);
	});

	test.each([
		["a cohort's sum", 5, 3],
		["a cohort's sum in another branch", 40, 35],
	])("that replaces %s is refused by every cohort", (_, count, replaced) => {
		const sums = sumsOf(count);
		const { paths } = combine(sums.with(replaced, sumsOf(count, 9)[replaced] as Sum), SHAPE);
		for (const flaw of flawsOf(sums, paths)) expect(flaw).toMatch(/level 1.*not the sums below/);
	});

	test("whose upper addition has an invented part is refused by every cohort", () => {
		const sums = sumsOf(FAN_IN + 1);
		const { paths } = combine(sums, SHAPE);
		const totals = [paths[0], paths[FAN_IN]].map((path) => ({
			packed: path![0]!.packed,
			survivors: path![0]!.addition.total.survivors,
		}));
		const invented = { packed: sumsOf(1, 9)[0]!.packed, survivors: 0 };
		const top = add([...totals, invented], SHAPE);
		const forged = paths.map((path) => path.with(1, top));
		for (const flaw of flawsOf(sums, forged)) expect(flaw).toMatch(/level 2.*not the sums below/);
	});

	test("with too few or too many additions is refused", () => {
		const sums = sumsOf(FAN_IN + 1);
		const { paths, packed, survivors } = combine(sums, SHAPE);
		const additions = additionsOn(paths);
		const above = add([{ packed, survivors }], SHAPE);
		const cut = (levels: number) => paths.map((path) => path.slice(0, levels));
		expect(flawsOf(sums, cut(0))[0]).toMatch(/no path to the root/);
		expect(flawsOf(sums, cut(1))[0]).toMatch(/no path to the root/);
		expect(flawsOf(sums, paths, additions.slice(0, 1))[0]).toMatch(/not the sums below/);
		expect(flawsOf(sums, paths, [...additions, above.addition])[0]).toMatch(/outside the tree/);
		const longer = paths.map((path) => [...path, above]);
		expect(flawsOf(sums, longer)[0]).toMatch(/above its root/);
	});

	test("has each of two equal sums checked by its own cohort", () => {
		const [sum] = sumsOf(1) as [Sum];
		const { addition, packed } = add([sum, sum], SHAPE);
		const shifted = addition.partProjections.map((one, part) => {
			const values = unpackRing(one, SHAPE.modulusBits, 128);
			return packRing(
				values.map((value) => (part === 0 ? value : value + 1)),
				SHAPE.modulusBits,
			);
		});
		const forged = { ...addition, partProjections: shifted };
		expect(additionFlaw(forged, { ...sum, index: 1 }, packed, SHAPE)).toMatch(
			/projections of this cohort's part/,
		);
	});

	test("whose total is not the sum is found out, whatever vector it is and whatever is projected", async () => {
		const sums = sumsOf(4);
		const own = { ...(sums[0] as Sum), index: 0 };
		const { addition } = add(sums, SHAPE);
		await fc.assert(
			fc.property(
				fc.array(fc.integer({ min: 0, max: 4095 }), { minLength: 13, maxLength: 13 }),
				fc.boolean(),
				(values, hides) => {
					const wrong = packRing(Uint32Array.from(values), SHAPE.modulusBits);
					const total = nameOf(wrong, addition.total.survivors);
					if (total.sumHash.every((byte, i) => byte === addition.total.sumHash[i])) return;
					// A liar may state any projections: of the wrong total its true ones, or ones that fit the parts.
					const forged = { ...addition, total };
					const flaw = additionFlaw(
						hides ? forged : { ...forged, totalProjection: addition.totalProjection },
						own,
						wrong,
						SHAPE,
					);
					expect(flaw).toBeDefined();
				},
			),
			{ numRuns: sampleSize(50), seed: 4 },
		);
	});

	test("takes no more parts than it is made for, and no other vectors", () => {
		expect(() => add(sumsOf(FAN_IN + 1), SHAPE)).toThrow(/1 to 16/);
		expect(() => add([{ packed: new Uint8Array(3), survivors: 1 }], SHAPE)).toThrow(/13 values/);
		expect(() => combine([], SHAPE)).toThrow(/No cohort/);
	});
});

describe("dealing", () => {
	const members = Array.from({ length: 2000 }, (_, i) => `peer-${String(i).padStart(4, "0")}`);
	const rules = {
		members,
		corruption: 200,
		cohortSize: 500,
		toleratedDropout: 0.1,
		seed: new Uint8Array(32).fill(3),
	};

	test("puts everybody into one cohort, by the beacon alone", () => {
		const cohorts = assignCohorts(rules);
		expect(cohorts.map(({ electorate }) => electorate.members.length)).toEqual([500, 500, 500, 500]);
		expect(cohorts.flatMap(({ electorate }) => electorate.members).toSorted()).toEqual(members);
		expect(dealingHash(assignCohorts(rules))).toEqual(dealingHash(cohorts));
		const other = assignCohorts({ ...rules, seed: new Uint8Array(32) });
		expect(dealingHash(other)).not.toEqual(dealingHash(cohorts));
		expect(other[0]?.electorate.members).not.toEqual(cohorts[0]?.electorate.members);
	});

	test("assumes more corruption in a cohort than its share, as chance may have it", () => {
		const [cohort] = assignCohorts(rules);
		expect(cohort?.electorate.corruption).toBeGreaterThan(50);
		expect(cohort?.electorate.corruption).toBeLessThan(150);
		expect(cohort?.parameters.graph).toBe("ring");
	});

	test.each([
		["too small for its corruption", { cohortSize: 60 }, /make cohorts larger/],
		["of two", { cohortSize: 2 }, /cohorts of 2/],
		["of fractions", { cohortSize: 10.5 }, /cohorts of 10.5/],
	])("into cohorts %s is refused", (_, change, message) => {
		expect(() => assignCohorts({ ...rules, corruption: 600, ...change })).toThrow(message);
	});
});
