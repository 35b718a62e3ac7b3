/** A full export whose old records come back in other spellings or units, as `althing train --again` delivers it. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { Site } from "./site.ts";

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

const number = { kind: "number", bounds: [0, 200], missing: 0, unreadable: "missing" };
const description = {
	name: "patients",
	label: { kind: "class", column: "died", classes: ["no", "yes"] },
	features: {
		scale: "symmetric",
		columns: {
			age: number,
			weight: number,
			pulse: number,
			sex: { kind: "category", values: ["female", "male"] },
		},
	},
};
const SPELLED = { sex: { values: { F: "female", M: "male" } } };
const IN_POUNDS = { weight: { factor: 0.4536 } };

function writePatients(seed: number, [first, end]: [number, number], mapping: object = {}): string {
	const random = seededRandomForTests(seed);
	const lines = Array.from({ length: end }, () => {
		const [age, weight, pulse] = [30 + 55 * random(), 50 + 60 * random(), 50 + 60 * random()];
		const sex = ("sex" in mapping ? ["F", "M"] : ["female", "male"])[Number(random() < 0.5)];
		const written = weight / ("weight" in mapping ? 0.4536 : 1);
		return [
			(age * ("age" in mapping ? 12 : 1)).toFixed(0),
			written.toFixed(1),
			pulse.toFixed(0),
			sex,
			random() < 0.3 ? "yes" : "no",
		];
	});
	return `age,weight,pulse,sex,died\n${lines.slice(first).join("\n")}\n`;
}

async function deliver(
	seed: number,
	rows: [number, number],
	mapping: object,
	how: object = { isAutomatic: true },
) {
	const name = `set-${seed}`;
	await site.add(name, {
		path: await site.write(`${name}/first.csv`, writePatients(seed, [0, 600])),
		description,
	});
	const path = await site.write(`${name}/later.csv`, writePatients(seed, rows, mapping));
	return site.extend(name, { path, mapping, ...how } as never);
}

const IN_MONTHS = { age: { factor: 1 / 12 } };

it.each([
	["recognizes them if few columns differ", 1, SPELLED, "have records of delivery 1"],
	["refuses the file if too many do", 2, { ...SPELLED, ...IN_POUNDS, ...IN_MONTHS }, "in age, weight, sex"],
])("gives old records no second budget, and %s", { timeout: 60_000 }, async (_, seed, mapping, reason) => {
	await expect(deliver(seed, [0, 800], mapping)).rejects.toMatchObject({
		code: "data.known_records",
		message: expect.stringContaining(reason),
	});
});

it("gives a recoded file of `data extend` a budget only with a reason", { timeout: 60_000 }, async () => {
	const mapping = { ...SPELLED, ...IN_POUNDS, ...IN_MONTHS };
	const { newAccount, warnings } = await deliver(4, [0, 800], mapping, {});
	expect(newAccount).toBe(false);
	expect(warnings.join()).toContain(
		"no budget of its own: it has different units or spellings from delivery 1",
	);
	expect(await deliver(5, [600, 800], mapping, { reason: "all new" })).toMatchObject({ newAccount: true });
});

it("gives new records their own budget although one unit has changed", { timeout: 60_000 }, async () => {
	expect(await deliver(3, [600, 800], IN_POUNDS)).toMatchObject({ change: "added", newAccount: true });
});
