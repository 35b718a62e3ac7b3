import { expect, it } from "vitest";
import { areShorter, holdsAlways, shortRows } from "../../../../src/mpc/programs/lengthChecks.ts";
import { run } from "../arithmetic/running.ts";

const rows = (...values: bigint[]) => [{ values, range: { least: -(2n ** 20n), largest: 2n ** 20n } }];

it("replaces the rows that reach the bound with zeros, and no others", () => {
	const given = rows(3n, -3n, 3n, -4n, -(2n ** 20n), 0n, 0n, 4n);
	const { result } = run(given, (x) => shortRows(x, areShorter(x, 2, 5), 5));
	expect(result).toEqual([3n, -3n, 0n, 0n, 0n, 0n, 0n, 4n]);
});

it("reports a row that was too long in any step", () => {
	const holds = (...values: bigint[]) =>
		run(rows(...values), (x) =>
			holdsAlways([x.slice(0, 2), x.slice(2)].map((step) => areShorter(step, 1, 5))),
		).result;
	expect(holds(4n, 4n, 4n)).toEqual([1n]);
	expect(holds(4n, 5n, 4n)).toEqual([0n]);
	expect(holds(4n, 4n, 5n)).toEqual([0n]);
});
