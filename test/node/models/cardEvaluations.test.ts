/** A card names the class of each figure that depends on which class is the event. */
import { expect, it } from "vitest";
import { presentMeasurement, presentTestMetrics } from "../../../node/models/report/evaluations.ts";

it("names the class of the calibration intercept in a headline", () => {
	const calibrationIntercept = { value: 0.03, interval: [-0.12, 0.19], standardError: 0.08 };
	const shown = { measures: { calibrationIntercept } };
	const writeHeadline = (positiveClass?: string) =>
		presentMeasurement({ kind: "test", title: "Test", summary: [], shown, positiveClass }, "card").headline;
	expect(writeHeadline("yes")).toBe('calibration intercept for "yes" 0.03 (-0.12 to 0.19)');
	expect(writeHeadline()).toBe("calibration intercept 0.03 (-0.12 to 0.19)");
});

it.each([
	["calibration intercept", 'calibration intercept for "yes"'],
	['calibration intercept for "no"', 'calibration intercept for "no"'],
])("names one class in the test set's row %s", (measure, expected) => {
	const facts = { quality: { rows: [{ measure, model: "0.03" }], warnings: [] } };
	const [card] = presentTestMetrics(facts as never, {} as never, { classes: ["no", "yes"] } as never);
	expect(card!.headline).toBe(`${expected} 0.03`);
	expect(card!.tables[0]!.rows[0]![0]).toBe(`C${expected.slice(1)}`);
});
