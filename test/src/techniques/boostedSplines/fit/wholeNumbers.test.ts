/** A measurement with `codes` follows its curve, unless its single values have effects of their own. */
import { expect, it } from "vitest";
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
