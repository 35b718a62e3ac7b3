import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { CASES } from "./checkCases/cases.ts";
import { calibrateMu, computeEpsilon } from "./checks/accountant.ts";
import { runSimulator } from "./runtime/command.ts";

describe("the simulator's accountant", () => {
	// The references are Theorem 8 of Balle and Wang (2018), solved with Python's math.erfc.
	it.each([
		[1, 4.377178095681],
		[5, 33.103732335922],
	])("converts a mu of %d to epsilon and back", (mu, epsilon) => {
		expect(computeEpsilon(mu, 1e-5)).toBeCloseTo(epsilon, 9);
		expect(calibrateMu(epsilon, 1e-5)).toBeCloseTo(mu, 9);
	});
});

describe("the simulator's checks", { tags: ["slow"], timeout: 300_000 }, () => {
	let reports: Promise<{ name: string; violations: { code: string }[] }[]> | undefined;

	it.each(Object.entries(CASES))("%s", async (name, { codes }) => {
		reports ??= runSimulator(join(import.meta.dirname, "checkCases/main.ts"));
		const violations = (await reports).find((report) => report.name === name)?.violations;
		if (codes === undefined) expect(violations).toEqual([]);
		else expect(violations?.map(({ code }) => code)).toEqual(expect.arrayContaining([...codes]));
	});
});
