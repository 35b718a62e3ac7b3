import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { simulatedTrial } from "../../../../scripts/simulated-trial.ts";
import { survival } from "../../../../src/mpc/programs/survival.ts";
import { runProgram } from "./clearProgram.ts";
import { shippedRecords } from "./shippedRecords.ts";

const { description, sites } = await shippedRecords("simulated-trial", 4);
const reference = JSON.parse(
	readFileSync(new URL("../../../vectors/lifelines/simulated-trial.json", import.meta.url), "utf8"),
) as { survival: Record<string, number[]>; logRank: { chiSquare: number; pValue: number } };
const arms = ["control", "treatment"];
const trial = {
	time: "months",
	until: 48,
	event: { column: "outcome", equals: "died" },
	by: { column: "arm", categories: arms },
};

interface Answer {
	readonly curve: readonly Readonly<Record<string, number | null>>[];
	readonly logRank: { readonly chiSquare: number; readonly pValue: number } | null;
}

describe("survival on shares", () => {
	it("has the curves and the test of lifelines, and shows no curve of few records", () => {
		const { result, rounds } = runProgram(survival, { ...trial, minimumRecords: 20 }, sites, description);
		const { curve, logRank } = result as Answer;
		const hidden = arms.map((arm) => {
			const shown = curve.map((at) => at[`arm = ${arm}`]!);
			for (const [month, value] of shown.entries())
				if (value !== null) expect(Math.abs(value - reference.survival[arm]![month]!)).toBeLessThan(0.0011);
			return shown.indexOf(null as never);
		});
		expect(Math.min(...hidden)).toBeGreaterThan(36);
		expect(logRank!.chiSquare).toBeCloseTo(reference.logRank.chiSquare, 1);
		expect(logRank!.pValue).toBeCloseTo(reference.logRank.pValue, 3);
		expect(rounds[0]).toBeLessThanOrEqual(37);
	});

	it("tests nothing where a group is too small", () => {
		const where = [{ column: "age", between: [40, 44] }];
		const { result } = runProgram(survival, { ...trial, where, until: 4 }, sites, description);
		expect((result as Answer).logRank).toBeNull();
	});

	it("has curves from noised numbers where the job has a promise", () => {
		const { by: _, ...all } = trial;
		const { result } = runProgram(survival, all, sites, description, 1024);
		const { curve } = result as { curve: { survival: { value: number; standardError: number } | null }[] };
		const both = arms.reduce((sum, arm) => sum + reference.survival[arm]![6]! / 2, 0);
		const at = curve[6]!.survival!;
		expect(Math.abs(at.value - both)).toBeLessThan(4 * at.standardError);
		expect(at.standardError).toBeLessThan(0.05);
		expect(curve.at(-1)!.survival).toBeNull();
	});

	it("comes from a table that its script writes", () => {
		const file = readFileSync(new URL("../../../../data/simulated-trial.csv.gz", import.meta.url));
		expect(gunzipSync(file).toString()).toBe(simulatedTrial());
	});
});
