/** A card names the class of each figure that depends on which class is the event. */
import { expect, it } from "vitest";
import { presentMeasurement, presentTestMetrics } from "#node/models/report/evaluations.ts";

it("names the class of the calibration intercept in a headline", () => {
	const calibrationIntercept = { value: 0.03, interval: [-0.12, 0.19], standardError: 0.08 };
	const shown = { measures: { calibrationIntercept } };
	const writeHeadline = (positiveClass?: string) =>
		presentMeasurement({ kind: "test", title: "Test", summary: [], shown, positiveClass }, "card").headline;
	expect(writeHeadline("yes")).toBe('calibration intercept for "yes" 0.03 (-0.12 to 0.19)');
	expect(writeHeadline()).toBe("calibration intercept 0.03 (-0.12 to 0.19)");
});

it("names the event in the test set's calibration intercept", () => {
	const [measure, expected] = ["calibration intercept", 'calibration intercept for "yes"'];
	const facts = { quality: { rows: [{ measure, model: "0.03" }], warnings: [] } };
	const [card] = presentTestMetrics(facts as never, {} as never, { classes: ["no", "yes"] } as never);
	expect(card!.headline).toBe(`${expected} 0.03`);
	expect(card!.tables[0]!.rows[0]![0]).toBe(`C${expected.slice(1)}`);
});

it("names the thresholds that a private training's table omits, and says why", () => {
	const facts = { quality: { rows: [], warnings: [] } };
	const listNotes = (shown: readonly number[]) => {
		const netBenefit = { value: 0.1, interval: [0, 0.2] };
		const thresholds = shown.map((threshold) => ({ threshold, netBenefit, treatAll: 0 }));
		const label = { classes: ["no", "yes"] };
		return presentTestMetrics(facts as never, { thresholds } as never, label as never)[0]!.notes;
	};
	expect(listNotes([0.05, 0.1, 0.3, 0.4, 0.5, 0.6, 0.8, 0.9])[1]).toMatch(
		/^The table omits the thresholds 0.001, 0.002, 0.005, 0.01, 0.02, 0.2 and 0.7, because .* at most 8 /,
	);
	expect(listNotes([])).toEqual([]);
});

it.each([true, false])("explains omitted thresholds of a validation only with noise: %s", (isNoised) => {
	const shown = { measures: {}, thresholds: [{ threshold: 0.1 }], isNoised };
	const { notes } = presentMeasurement({ kind: "federation", title: "Test", summary: [], shown }, "card");
	expect(notes.join(" ").includes("Other thresholds are omitted, because")).toBe(isNoised);
});
