import { describe, expect, it } from "vitest";
import { buildRiskPredictions } from "#node/models/riskPredictions.ts";
import { chooseHorizons, predictRisks } from "#src/learning/survival/survivalForm.ts";

const FORM = { time: "days", event: "died", baseline: { times: [100, 400], cumulative: [0.1, 0.7] } };

it("the risk follows from the score and the interpolated baseline", () => {
	const risks = predictRisks(FORM.baseline, [0, Math.LN2, 1e9, -1e9], [50, 250]);
	const hazards = [0.05, 0.4, 0.1, 0.8, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, 0, 0];
	expect([...risks]).toEqual(hazards.map((hazard) => expect.closeTo(1 - Math.exp(-hazard), 12)));
});

it("predictions name the event, the time column and each horizon", () => {
	expect(buildRiskPredictions(FORM, [0], [100, 400])).toEqual({
		names: ["risk of died by days=100", "risk of died by days=400"],
		horizons: [100, 400],
		outputs: [[expect.closeTo(0.09516, 5), expect.closeTo(0.50341, 5)]],
	});
});

describe("horizons", () => {
	it.each([
		[400, [100, 200, 300]],
		[5215, [1000, 2000, 3000]],
		[15, [5, 10, 15]],
		[0.9, [0.2, 0.4, 0.6]],
	])("are round by default, with a follow-up of %d", (end, horizons) => {
		expect(chooseHorizons({ ...FORM, baseline: { times: [end], cumulative: [1] } })).toEqual(horizons);
	});

	it("of the training are left out with a warning if they lie beyond the follow-up", () => {
		const { horizons, warning } = buildRiskPredictions({ ...FORM, horizons: [365, 1825] }, [0]);
		expect(horizons).toEqual([365]);
		expect(warning).toContain("no risk at days = 1825");
	});

	it.each([[[400.001]], [[200, 100]], [[0]], [[]], [[Number.NaN]]])("%j are refused", (asked) => {
		expect(() => chooseHorizons(FORM, asked)).toThrow(expect.objectContaining({ code: "model.bad_horizon" }));
	});
});
