/** What texts and images mean for a record's side and budget. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { effectiveSchema } from "../../../src/data/derivation/effectiveSchema.ts";
import { Site } from "./deliveries/site.ts";

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

const label = { kind: "class", column: "label", classes: ["no", "yes"] };
const add = (name: string, path: string, columns: object) =>
	site.add(name, { path, description: { name, label, features: { scale: "none", columns } } });

describe("texts with one canonical cell", { tags: "slow" }, () => {
	/** Each age has five rows that differ only in how they say that there is no note. Two are identical. */
	beforeEach(async () => {
		const rows = Array.from({ length: 150 }, (_, age) =>
			["None", "none", "N/A", "-", "none"].map((note) => `${age},${note},${age % 2 ? "yes" : "no"}\n`),
		);
		const path = await site.write("notes.csv", `age,note,label\n${rows.flat().join("")}`);
		await add("set", path, { age: { kind: "number", bounds: [0, 1000] }, note: { kind: "text", width: 8 } });
	});

	it("share a counter only if they are equal, in registration and in jobs", async () => {
		const { trainingRows, heldOutRows, repeatedRows } = site.datasets.require("set");
		expect(repeatedRows).toBe(150);
		const sizes = Object.values(await site.datasets.parts("set")).map(({ rows }) => rows);
		expect(sizes).toEqual([trainingRows, heldOutRows]);
	});

	it("have the same sides in jobs with and without their column", async () => {
		const { description } = site.datasets.require("set");
		const heldOutAges = async (features: string[]) => {
			const schema = effectiveSchema(description, { where: "age >= 0", features }, "model");
			const { rows, features: inputs, columns } = (await site.datasets.parts("set", schema)).heldOut;
			return Array.from({ length: rows }, (_, row) => inputs[row * columns.length]);
		};
		expect(await heldOutAges(["age", "note"])).toEqual(await heldOutAges(["age"]));
	});
});
