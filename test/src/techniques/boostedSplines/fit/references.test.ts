/** The fit against other implementations. They have no penalty, curves or trees, so they agree within the sampling error. */
import { describe, expect, it } from "vitest";
import { predictRisks } from "#src/learning/survival/survivalForm.ts";
import { predict } from "#src/techniques/boostedSplines/model/model.ts";
import {
	createSetting,
	findLargestGap,
	fitSites,
	generateGroups,
	generateLinear,
	LINEAR_COLUMNS,
	listCategory,
} from "./fitting.ts";

const PROBES = [50, 0, 0, 60, 1, 1, 70, 0, 2, 55, 1, 2];

function fitLinear(task: Parameters<typeof generateLinear>[0], outputs = 1) {
	return fitSites(createSetting(task, LINEAR_COLUMNS, outputs), [generateLinear(task, 4000)]).final;
}

describe("boosted splines on a linear model's data", () => {
	it("predicts as R's glm", () => {
		expect(
			findLargestGap(predict(fitLinear("binary"), PROBES), [0.3303, 0.4497, 0.569, 0.1351]),
		).toBeLessThan(0.03);
	});

	it("predicts as R's lm, for a label whose noise has a deviation of 5", () => {
		const expected = [-43.9481, -40.8416, -38.812, -49.1608];
		expect(findLargestGap(predict(fitLinear("regression"), PROBES), expected)).toBeLessThan(0.25);
	});

	it("predicts as scikit-learn's multinomial regression", () => {
		const expected = [
			0.3455, 0.168, 0.4865, 0.2084, 0.1636, 0.628, 0.315, 0.406, 0.2791, 0.1399, 0.0209, 0.8392,
		];
		expect(findLargestGap(predict(fitLinear("multiclass", 3), PROBES), expected)).toBeLessThan(0.02);
	});

	it("gives the risks of lifelines' Cox model", () => {
		const expected = [
			0.1022, 0.2625, 0.4233, 0.1636, 0.3962, 0.5982, 0.2299, 0.5217, 0.7363, 0.0314, 0.0861, 0.1502,
		];
		const model = fitLinear("survival");
		const risks = predictRisks(model.baseline!, predict(model, PROBES), [365, 730, 1095]);
		expect(findLargestGap(risks, expected)).toBeLessThan(0.02);
	});

	it("shrinks categories as a random-effects model does", () => {
		// From R's anova(): the groups' means, moved toward the grand mean by 1 / F. The means differ by up to 0.26.
		const expected = [-0.1992, -0.684, 0.181, -0.0823, -0.1724, 0.0455, -0.186, -0.4599];
		const { final } = fitSites(createSetting("regression", [listCategory(80)]), [generateGroups()]);
		expect(findLargestGap(predict(final, [0, 1, 2, 3, 4, 5, 6, 7]), expected)).toBeLessThan(0.05);
	});
});
