/** What texts and images mean for a record's side and budget. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { writeImageTable } from "#node/cli/data/imageFolder.ts";
import { headerSchema } from "#node/data/measuring/headerSchema.ts";
import { accountOf, splitIdOf } from "#node/data/registered.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { addTiny, IMAGE_MODEL, plainPng, writeFiles } from "../encoders/tinyEncoders.ts";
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

describe("image files", { tags: "slow" }, () => {
	const reason = "Other patients.";
	const known = { code: "data.known_records" };
	const addImages = async (name: string, path: string) =>
		add(name, path, { image: await addTiny(site.path("encoders"), IMAGE_MODEL) });

	/** Writes the images numbered from `first`, under names that count from 0. Returns their table. */
	async function scans(folder: string, first: number, prefix = "", count = 20): Promise<string> {
		const files: Record<string, Buffer> = {};
		for (let i = 0; i < count; i++)
			files[`${i % 2 ? "yes" : "no"}/${prefix}${i}.png`] = plainPng([first + i, 0, 0]);
		await writeFiles(site.path(folder), files);
		return (await writeImageTable(site.path(folder), { note: () => {} }))!.path;
	}

	beforeEach(async () => {
		await addImages("set", await scans("may", 0));
	});

	it("keep their budget under other names, in a new dealing, after a removal and a restart", async () => {
		await site.datasets.remove({ name: "set" });
		await site.stop();
		await site.start();
		await addImages("fifth", await scans("a", 16, "a"));
		await addImages("fewer", await scans("b", 33, "b"));

		const [set, fifth, fewer] = ["set", "fifth", "fewer"].map((name) => site.datasets.latest(name)!);
		expect([fifth!, fewer!].map(accountOf)).toEqual(["set", "fewer"]);
		expect(splitIdOf(fifth!)).not.toBe(splitIdOf(set!));
	});

	it("keep their budget before a schema declares them", async () => {
		const description = headerSchema("copy", ["image", "label"], { only: "label" });
		const path = await scans("copy", 0, "copy");
		expect(accountOf(await site.datasets.reserve({ name: "copy", path, description }))).toBe("set");
		await addImages("copy", path);
		expect(accountOf(site.datasets.require("copy"))).toBe("set");
	});

	it("keep their dealing only while each keeps its name", async () => {
		const dealingOf = async (path: string) => {
			await site.datasets.remove({ name: "set" });
			await addImages("set", path);
			return splitIdOf(site.datasets.require("set"));
		};
		const first = splitIdOf(site.datasets.require("set"));
		expect(await dealingOf(await scans("moved", 0))).toBe(first);
		expect(await dealingOf(await scans("shifted", 2))).not.toBe(first);
	});

	it("cannot be delivered again under other names, whatever the reason", async () => {
		const path = await scans("june", 10, "export-");
		await expect(site.extend("set", { path })).rejects.toMatchObject(known);
		await expect(site.extend("set", { path, reason })).rejects.toMatchObject(known);
	});

	it("are refused if a few are delivered again, unless a reason is given", async () => {
		const path = await scans("june", 17, "export-");
		await expect(site.extend("set", { path })).rejects.toThrow("repeat earlier records: about 3 of");
		expect((await site.extend("set", { path, reason })).newAccount).toBe(true);
	});

	it("cannot be delivered to a dataset with another budget", async () => {
		await addImages("other", await scans("other", 100, "o"));
		const extended = site.extend("other", { path: await scans("june", 0, "export-"), reason });
		await expect(extended).rejects.toMatchObject({ code: "data.several_budgets" });
	});

	it("are recognized among all deliveries together", async () => {
		await site.extend("set", { path: await scans("june", 20, "june-") });
		// Three images of each delivery are too few.
		await scans("july", 100, "july-");
		const path = await scans("july", 17, "july-", 6);
		await expect(site.extend("set", { path, reason })).rejects.toMatchObject(known);
	});

	it("need a reason to be delivered under earlier names", async () => {
		const path = await scans("june", 100);
		await expect(site.extend("set", { path })).rejects.toMatchObject(known);
		expect(await site.extend("set", { path, reason })).toMatchObject({ change: "added", newAccount: true });
	});

	it("correct a delivery if they have changed, and otherwise compact it", async () => {
		const replace = { first: 1, last: 1 };
		const changeBy = async (path: string) => (await site.extend("set", { path, replace })).change;
		expect(await changeBy(await scans("moved", 0))).toBe("compacted");
		expect(await changeBy(await scans("retaken", 100))).toBe("corrected");
	});
});
