import { describe, expect, it } from "vitest";
import type { Predictions } from "#node/api/jobs/models.ts";
import { addDecisions, formatPredictionsCsv } from "#node/models/predictionFiles/predictionTable.ts";

async function formatCsv(answers: readonly Predictions[], threshold?: number): Promise<string[]> {
	async function* decide() {
		for (const answer of answers) yield addDecisions(answer, threshold);
	}
	const names = { columns: ["row"], read: () => [[1], [2], [4]] };
	return (await Array.fromAsync(formatPredictionsCsv(decide(), names))).join("").split("\r\n");
}

describe("predictions as CSV", () => {
	it("flags the second of two classes from the threshold up, and keeps a row without a prediction", async () => {
		const names = ["no", "yes"];
		const answers = [
			{ names, outputs: [[0.75, 0.25], []], classes: ["no", ""] },
			{ names, outputs: [[0.7500001, 0.2499999]], classes: ["no"] },
		];
		expect(await formatCsv(answers, 0.25)).toEqual([
			"row,class,no,yes,yes >= 0.25",
			"1,no,0.75,0.25,1",
			"2,,,,",
			"4,no,0.7500001,0.2499999,0",
			"",
		]);
	});

	it("decides for each of more classes, and for each horizon", () => {
		const classes = { names: ["a", "b", "c"], outputs: [[0.5, 0.3, 0.2]], classes: ["a"] };
		expect(addDecisions(classes, 0.3).outputs).toEqual([[0.5, 0.3, 0.2, 1, 1, 0]]);
		const risks = { names: ["by 1", "by 5"], outputs: [[0.1, 0.4]], horizons: [1, 5] };
		expect(addDecisions(risks, 0.3)).toMatchObject({
			names: ["by 1", "by 5", "by 1 >= 0.3", "by 5 >= 0.3"],
			outputs: [[0.1, 0.4, 0, 1]],
		});
	});

	it("refuses a threshold for outputs that are not probabilities", () => {
		expect(() => addDecisions({ names: ["days"], outputs: [[0.5]] }, 0.3)).toThrow(
			/does not predict probabilities/,
		);
	});

	it("writes no class as a formula, and negative numbers as they are", async () => {
		const classes = { names: ["=1+1", "a,b"], outputs: [[0.6, 0.4]], classes: ["=1+1"] };
		expect(await formatCsv([classes])).toEqual([`row,class,'=1+1,"a,b"`, "1,'=1+1,0.6,0.4", ""]);
		expect(await formatCsv([{ names: ["change"], outputs: [[-2.5]] }])).toEqual(["row,change", "1,-2.5", ""]);
	});
});
