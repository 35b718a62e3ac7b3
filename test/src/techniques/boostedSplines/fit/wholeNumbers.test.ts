/** A measurement with `codes` follows its curve, unless its single values have effects of their own. */
import { expect, it } from "vitest";
import { sumOf } from "#src/statistics/sumOf.ts";
import { predict } from "#src/techniques/boostedSplines/model/model.ts";
import { createSetting, fitSites, generateRows, NUMBER, type Random } from "./fitting.ts";

/** Nearly half of the scores are missing, and those records have a far higher label. */
function trainModel(effect: number, seed: number) {
	const drawRow = (random: Random) => {
		const [level, isMissing] = [random.normal(), random.uniform() < 0.45];
		const score = Math.round(500 + 30 * level);
		const mean = isMissing ? 10 : -4 * level + effect * ((score % 3) - 1);
		return { codes: [isMissing ? Number.NaN : score], label: mean + random.normal() };
	};
	const setting = createSetting("regression", [{ ...NUMBER, codes: true } as typeof NUMBER]);
	return fitSites(setting, [generateRows(3000, drawRow, seed)]).final;
}

it.each([1, 2, 3, 4])("gives single values no score if they have no effect (seed %d)", (seed) => {
	expect(Math.max(...trainModel(0, seed).tables[0]!.scores.map(Math.abs))).toBeLessThan(0.001);
});

it("keeps real effects, and gives a rare value the curve's score", () => {
	const model = { ...trainModel(1, 1), trees: [] };
	const { keys, scores } = model.tables[0]!;
	expect(Math.max(...scores)).toBeGreaterThan(0.8);

	const rare = Array.from({ length: 140 }, (_, at) => 430 + at).filter((score) => !keys.includes(score));
	expect(rare.length).toBeGreaterThan(30);
	expect(predict(model, rare)).toEqual(predict({ ...model, tables: [] }, rare));
	expect(predict(model, [440])[0]).toBeCloseTo(8, 0);
});

it.each([1, 2, 3])(
	"learns the curves of a small table whose pilots drop the single values (seed %d)",
	(seed) => {
		const drawRow = (random: Random) => {
			const [ward, age, dose] = [random.below(25), Math.round(60 + 10 * random.normal()), random.normal()];
			const mean = 0.5 * Math.sin(1.7 * ward * ward) + 0.04 * (age - 60) + Math.sin(dose);
			return { codes: [ward, age, dose], label: mean + random.normal() };
		};
		const whole = { ...NUMBER, codes: true } as typeof NUMBER;
		const model = fitSites(createSetting("regression", [whole, whole, NUMBER]), [
			generateRows(600, drawRow, seed),
		]).final;
		const errors = generateRows(2000, drawRow, 99).map(
			({ codes, label }) => (predict(model, codes)[0]! - label) ** 2,
		);
		// The noise alone gives 1, and a constant 1.7.
		expect(sumOf(errors) / errors.length).toBeLessThan(1.2);
	},
);
