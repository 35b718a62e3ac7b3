import { expect, it } from "vitest";
import { bucketOfText, unlistedCode } from "#src/data/features/buckets.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { networkEffects, scoresOf } from "#src/techniques/evaluation/networkEffects.ts";
import { additiveStateSchema } from "#src/techniques/training/additive/additiveState.ts";
import { typicalInputs } from "#src/techniques/training/quality/typicalInputs.ts";
import type { GlobalState } from "#src/techniques/training/release/globalState.ts";
import { picturesOf } from "#src/techniques/trees/explanation/pictures.ts";
import { cardSection } from "#src/techniques/trees/explanation/tables.ts";
import { batchOf, drawsOf, explained, fitted, jobOf, predictions } from "./fitting.ts";

const COLUMNS = [
	{ name: "country", kind: "category", values: ["United States"], codes: true },
	{ name: "x", kind: "number", bounds: [-5, 5] },
];
const LABEL = { column: "y", kind: "number", bounds: [-10, 10] };
const codeOf = (text: string) => unlistedCode(bucketOfText(text));
/** The largest effects belong to the rarest countries. */
const COUNTRIES = [
	{ code: 0, twentieths: 8, effect: 1 },
	{ code: codeOf("United Kingdom"), twentieths: 5, effect: -0.5 },
	{ code: codeOf("Germany"), twentieths: 4, effect: -0.5 },
	{ code: codeOf("India"), twentieths: 2, effect: -3 },
	{ code: codeOf("Canada"), twentieths: 1, effect: 2 },
];
const DRAWN = COUNTRIES.flatMap((country) => new Array<typeof country>(country.twentieths).fill(country));

function train(draw: (row: number) => { code: number; effect: number }, cells = 128) {
	const job = jobOf(COLUMNS, LABEL, {
		model: { kind: "additive", cells },
		training: { rounds: 50 },
	});
	const { normal } = drawsOf(1);
	const rows = Array.from({ length: 2000 }, (_, row) => {
		const [{ code, effect }, x] = [draw(row), normal()];
		return [code, x, effect + x + 0.3 * normal()];
	});
	const batch = batchOf(job, rows);
	return { job, batch, ...fitted(job, batch, { sigma: 8, seed: 2 }) };
}

async function explain({ job, additive, parameters }: ReturnType<typeof train>) {
	const { description } = job.spec.data;
	const trainer = await createTrainer({ model: job.model });
	// A regression's predictions are its logits.
	const score = async (features: Float32Array) =>
		scoresOf(job.model, description, await trainer.predict(parameters, features));
	const names = [
		{ column: "country", text: "United Kingdom", bucket: bucketOfText("United Kingdom"), isOwn: true },
	];
	const typical = typicalInputs(description, { additive } as GlobalState);
	const found = (await networkEffects(description, typical, score, false, names))!;
	await trainer.dispose();
	return found;
}

/** Returns the model as if it were a stored one without the counts of its buckets. */
function dropCounts(trained: ReturnType<typeof train>): ReturnType<typeof train> {
	const { cells } = trained.additive;
	const kept = cells!.kept.map(({ counts: _, ...group }) => group);
	return { ...trained, additive: { ...trained.additive, cells: { ...cells!, kept } } };
}

it.each([true, false])(
	"shows each real category once, with its whole effect (with counts: %s)",
	async (hasCounts) => {
		const counted = train((row) => DRAWN[row % 20]!);
		const trained = hasCounts ? counted : dropCounts(counted);
		const { explanation, captions } = await explain(trained);
		expect(explanation.effects.map((effect) => captions.effect(effect)).sort()).toEqual(["country", "x"]);

		const { axes, scores } = explanation.effects.find((effect) => captions.effect(effect) === "country")!;
		const cells = axes[0]!.cells.slice(0, -1);
		const unnamed = ["Germany", "India", "Canada"].map((text) => `(unnamed category ${bucketOfText(text)})`);
		expect(cells.map((cell) => captions.cell(0, cell))).toEqual([
			"United States",
			"United Kingdom (local)",
			...unnamed,
		]);
		for (const [i, { effect, twentieths }] of COUNTRIES.entries()) {
			expect(Math.abs(scores[0]![i]! - scores[0]![0]! - (effect - 1))).toBeLessThan(0.6);
			if (hasCounts) expect(Math.abs(cells[i]!.share - twentieths / 20)).toBeLessThan(0.03);
		}

		const picture = picturesOf(explanation.effects, captions).get("curves.svg")!;
		expect(picture).toContain(`>(unnamed ${bucketOfText("India")})<`);
		expect(picture).not.toMatch(/…|most common/);
		expect(cardSection(explanation, captions, true).join("\n")).toContain(`: ${unnamed[1]} |`);
	},
);

it.each([128, 1024])("gives values that training never saw one prediction, with %i cells", async (cells) => {
	const { job, parameters, additive } = train((row) => DRAWN[row % 20]!, cells);
	expect(additiveStateSchema.decode(additiveStateSchema.encode(additive))).toEqual(additive);
	const unseen = Array.from({ length: 4096 }, (_, bucket) => unlistedCode(bucket)).filter(
		(code) => code !== codeOf("United States") && COUNTRIES.every((country) => country.code !== code),
	);
	const rows = [Number.NaN, ...unseen].map((code) => [code, 0, 0]);
	const [common, ...others] = await predictions(job, parameters, batchOf(job, rows));
	expect(others.filter((one) => Math.abs(one - common!) > 1e-5).length).toBeLessThanOrEqual(2);
});

it("keeps the rare codes that hold records together", async () => {
	const draw = (row: number) => ({ code: unlistedCode(row % 200), effect: row % 2 ? 2 : -2 });
	const now = train(draw, 256);
	expect(explained(await predictions(now.job, now.parameters, now.batch), now.batch)).toBeGreaterThan(0.3);
});

it("does not call a category's only named value both its lowest and its highest", async () => {
	const { explanation, captions } = await explain(
		train((row) => (row % 2 ? COUNTRIES[0]! : { code: Number.NaN, effect: -1 })),
	);
	expect(cardSection(explanation, captions, true).join("\n")).toMatch(
		/\| -[\d.]+: other or missing \| \+[\d.]+: United States \|/,
	);
});
