/** An erasure is not complete while the system service's copy of the file has the records. */
import { copyFile, readFile, rm } from "node:fs/promises";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { Erasures } from "#node/compliance/registers/erasures.ts";
import { ServiceCopies } from "#node/daemon/unusedCopies.ts";
import { Site } from "../data/deliveries/site.ts";
import { numbers, visits } from "../data/deliveries/visits.ts";
import { fixture } from "../data/files/tables.ts";

const site = new Site();
let serviceCopies: ServiceCopies;

beforeAll(async () => {
	await site.start();
	const node = { directory: site.path("var/lib/althing"), log: { error() {} } as never };
	vi.stubEnv("ALTHING_SYSTEM_ROOT", site.root);
	serviceCopies = await ServiceCopies.open(node, site.datasets);
});
afterAll(async () => {
	serviceCopies.stop();
	vi.unstubAllEnvs();
	await site.end();
});

async function addCopy(name: string, firstRow: number): Promise<string> {
	const path = await site.write(`var/lib/althing-copies/${name}.csv`, visits(numbers(firstRow)));
	await site.add(name, { path });
	return path;
}

function erase(name: string) {
	const others = { trainers: { eraseLogs() {} }, curves: { erase() {} }, jobs: { abortable: () => [] } };
	return new Erasures({ ...site, ...others, serviceCopies } as never).erase(name, undefined, {} as never);
}

async function isLogged(name: string): Promise<boolean> {
	const entries = await Array.fromAsync(site.store.audit.entries({ types: ["erasure.ordered"] }));
	return entries.some(({ dataset }) => dataset === name);
}

it.each([
	{ name: "held", obstacle: `run/althing-copies/${process.ppid}`, firstRow: 0 },
	// A file in the place of the folder of holds makes every attempt fail, also root's.
	{ name: "failing", obstacle: "run/althing-copies", firstRow: 1000 },
])("is completed only by a repetition that empties the $name copy", async ({ name, obstacle, firstRow }) => {
	const path = await addCopy(name, firstRow);
	await site.write(obstacle, `${path}\0`);
	await expect(erase(name)).rejects.toMatchObject({ code: "compliance.copy_remains" });
	expect([site.datasets.get(name), await isLogged(name)]).toEqual([undefined, false]);

	await rm(site.path("run"), { recursive: true });
	await erase(name);
	expect([await readFile(path, "utf8"), await isLogged(name)]).toEqual(["", true]);
});

it("is refused while a dataset with another budget keeps the copy", async () => {
	const path = await site.write("var/lib/althing-copies/sheets.xlsx", "");
	await copyFile(fixture("two-sheets.xlsx"), path);
	const description = {
		name: "ages",
		features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 120] } } },
		ignore: ["dose", "ward", "smokes", "born"],
	};
	await site.add("first", { path, description, sheet: "Pilot" });
	await site.add("second", {
		path,
		description,
		sheet: "Main study",
		budgetOf: "second",
		reason: "other people",
	});
	await expect(erase("first")).rejects.toMatchObject({
		code: "compliance.copy_remains",
		facts: { datasets: ["second"] },
	});
	expect(site.datasets.get("first")).toBeDefined();

	await site.datasets.remove({ name: "second" });
	await erase("first");
	expect(await readFile(path, "utf8")).toBe("");
});

it("keeps a copy that has since been updated for another dataset", async () => {
	const path = await addCopy("old", 3000);
	await site.write("var/lib/althing-copies/old.csv", visits(numbers(4000)));
	await site.add("new", { path });
	await erase("old");
	expect(await readFile(path, "utf8")).toBe(visits(numbers(4000)));
});
